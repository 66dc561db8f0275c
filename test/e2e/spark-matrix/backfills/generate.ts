import type { SeededRandom } from '../../../proof/seeded-random.js';

/** A partition value, as SQL writes it and as Spark spells its directory. */
type Value = [sql: string, spelling: string];

const none: Value = ['null', '__HIVE_DEFAULT_PARTITION__'];
const days = [none, ...[1, 2, 3].map((day): Value => [`date'2026-03-0${day}'`, `2026-03-0${day}`])];
const cities: Value[] = [
  none,
  ["'Oslo'", 'Oslo'],
  ["'New York, NY'", 'New York, NY'],
  ["'a/b=c:d'", 'a%2Fb%3Dc%3Ad'],
  ["'100%'", '100%25'],
];

export interface Backfill {
  /** The directories to replace. */
  names: string[];
  /** The same partitions, as a condition. */
  condition: string;
  /** Selects the new rows, with `$hint` in the place of a hint. */
  query: string;
  /** The directory of each new row. */
  written: string[];
}

/** Names whole days and single cities of a day. Some of them get no rows, and sometimes none does. */
export function generateBackfill(random: SeededRandom, firstId: number): Backfill {
  const pick = <T>(items: T[]): T => items[random.below(items.length)]!;
  const named = Array.from({ length: 1 + random.below(3) }, () => ({
    day: pick(days),
    city: random.below(2) === 0 ? pick(cities) : undefined,
  }));
  const isEmpty = random.below(6) === 0;
  const rows = named.flatMap(({ day, city }) =>
    Array.from({ length: isEmpty ? 0 : random.below(4) }, () => [day, city ?? pick(cities)] as const),
  );
  const values = rows.map(([day, city], index) => `(${firstId + index}, ${day[0]}, ${city[0]})`);
  const source = values.length > 0 ? `${values.join()} v(i, d, c)` : '(0, null, null) v(i, d, c) where i > 0';
  return {
    names: named.map(({ day, city }) => `day=${day[1]}${city ? `/city=${city[1]}` : ''}`),
    condition: named
      .map(({ day, city }) => `(day <=> ${day[0]}${city ? ` and city <=> ${city[0]}` : ''})`)
      .join(' or '),
    query: `select $hint int(i) id, date(d) day, string(c) city from values ${source}`,
    written: rows.map(([day, city]) => `day=${day[1]}/city=${city[1]}`),
  };
}
