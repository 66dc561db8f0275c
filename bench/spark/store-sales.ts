import type { Job } from './job.js';

/** TPC-DS at scale factor 1 has about this many sales per day. */
const rowsPerDay = 1_600;
const mibPerDay = 0.15;
/** Each task writes whole days, as after `DISTRIBUTE BY`. A shuffle would cost every committer the same. */
const daysPerTask = 10;
const firstDateKey = 2_450_816;

/** The number of distinct values in each integer column. */
const keys: Readonly<Record<string, number>> = {
  ss_sold_time_sk: 86_400,
  ss_item_sk: 18_000,
  ss_customer_sk: 100_000,
  ss_cdemo_sk: 1_920_800,
  ss_hdemo_sk: 7_200,
  ss_addr_sk: 50_000,
  ss_store_sk: 12,
  ss_promo_sk: 300,
  ss_ticket_number: 240_000,
  ss_quantity: 100,
};

const amounts: readonly string[] = [
  'ss_wholesale_cost',
  'ss_list_price',
  'ss_sales_price',
  'ss_ext_discount_amt',
  'ss_ext_sales_price',
  'ss_ext_wholesale_cost',
  'ss_ext_list_price',
  'ss_ext_tax',
  'ss_coupon_amt',
  'ss_net_paid',
  'ss_net_paid_inc_tax',
  'ss_net_profit',
];

/** The days from `from` up to but excluding `to`. Each revision has other values. */
export interface Sales {
  readonly from: number;
  readonly to: number;
  readonly revision: number;
}

/** Returns a query with the columns of `store_sales`, and with evenly distributed values that are the same in each run. */
function queryOf({ from, to, revision }: Sales): string {
  const below = (limit: number, column: string): string =>
    `pmod(hash(id, ${revision}, '${column}'), ${limit})`;
  const columns = [
    ...Object.entries(keys).map(([name, limit]) => `${below(limit, name)} AS ${name}`),
    ...amounts.map((name) => `CAST(${below(2_000_000, name)} * 0.01 AS DECIMAL(7, 2)) AS ${name}`),
    `CAST(${firstDateKey} + id DIV ${rowsPerDay} AS INT) AS ss_sold_date_sk`,
  ];
  return `SELECT ${columns.join(', ')} FROM range(${from * rowsPerDay}, ${to * rowsPerDay}, 1, ${(to - from) / daysPerTask})`;
}

/** Writes one file for each day. */
export function jobOf(sales: Sales, filesAfter: number): Job {
  return {
    files: filesAfter,
    mib: (sales.to - sales.from) * mibPerDay,
    stepAt: (path) => ({
      do: 'timed-save',
      query: queryOf(sales),
      format: 'parquet',
      path,
      partition_by: 'ss_sold_date_sk',
    }),
  };
}
