/**
 * Libraries name the directory of one partition differently. Dask writes `p=New York`, `p=True` and `p=1.0`,
 * but PyArrow writes `p=New%20York`, `p=true` and `p=1`.
 */

const boolean = /^(?:true|false)$/i;
const decimal = /^(-?)(\d+)(?:\.(\d+))?$/;
/** It needs a point or a signed exponent, because `1e5` is more likely a part of a hash. */
const scientific = /^-?\d(?:\.\d+e[+-]?|e[+-])\d{1,3}$/i;
const timestamp = /^(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)(?:\.(\d+))?(?:Z|([+-]\d\d):?(\d\d)?)?$/;

/** Whether some library would name this directory differently. That is false of dates and plain words. */
export function hasOtherSpellings(name: string): boolean {
  const start = name.indexOf('=') + 1;
  return start > 1 && (!/^[\w.-]+=[\w.-]*$/.test(name) || typedValue(name.slice(start)) !== undefined);
}

/**
 * Two names with the same result are one partition to every reader. The result has one character per byte, so
 * that different invalid sequences of UTF-8 stay different.
 */
export function decodedName(name: string): string {
  return Buffer.from(name)
    .toString('latin1')
    .replace(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}

/**
 * Two names with the same result are one partition, unless the column holds strings. Spark and Hive ignore
 * the case of a column's name.
 */
export function typedName(name: string): string {
  const decoded = decodedName(name);
  const value = decoded.slice(columnOf(decoded).length);
  return columnOf(decoded).replace(/[A-Z]/g, (letter) => letter.toLowerCase()) + (typedValue(value) ?? value);
}

/** The start of a partition's name, such as `day=`. It is empty for any other directory. */
export function columnOf(name: string): string {
  return name.slice(0, name.indexOf('=') + 1);
}

/** The characters that each library encodes: Dask none, Hive and Spark, Polars, and PyArrow and DuckDB. */
const escapedSets = [/$^/g, /[\p{Cc}"#%'*/:=?\\{[\]^]/gu, /[^!-~]|[%/:=]/gu, /[^\w.~-]/gu];

/**
 * Listing the names with these beginnings finds the spellings that known libraries give to this partition.
 */
export function spellingPrefixes(name: string): string[] {
  const decoded = Buffer.from(decodedName(name), 'latin1').toString();
  const column = decoded.slice(0, decoded.indexOf('='));
  const value = decoded.slice(column.length + 1);
  const start = decimalValue(value) ?? timestamp.exec(value)?.[1] ?? value;
  const escape = (text: string): string =>
    Buffer.from(text).toString('hex').toUpperCase().replace(/../g, '%$&');
  // Some libraries escape only the value.
  const spellings = escapedSets.flatMap((set) =>
    [column, column.replace(set, escape)].map((each) => `${each}=${start.replace(set, escape)}`),
  );
  // A decoded value may not be usable in a key.
  return [...new Set(start === value ? [name, ...spellings] : spellings)].filter(
    (each) => !/[/\p{Cc}]/u.test(each),
  );
}

/**
 * `p=1.0/` and `p=1/` sort before `p=10/`, so the many other numbers with that beginning need not be listed.
 */
export function isOnFirstPage(prefix: string): boolean {
  return decimal.test(prefix.slice(prefix.indexOf('=') + 1));
}

function typedValue(text: string): string | undefined {
  if (boolean.test(text)) return text.toLowerCase();
  if (scientific.test(text)) return String(Number(text));
  return decimalValue(text) ?? timestampValue(text);
}

/** Compares digits, because a double cannot tell long IDs apart. */
function decimalValue(text: string): string | undefined {
  const [, sign = '', whole, fraction] = decimal.exec(text) ?? [];
  return whole === undefined ? undefined : `${sign}${BigInt(whole)}${significant(fraction)}`;
}

function timestampValue(text: string): string | undefined {
  const [, date, time = '', fraction, hours = '+00', minutes = '00'] = timestamp.exec(text) ?? [];
  const ms = date === undefined ? Number.NaN : Date.parse(`${date}T${time}${hours}:${minutes}`);
  return Number.isNaN(ms) ? undefined : `${ms / 1_000}${significant(fraction)} s`;
}

function significant(fraction = ''): string {
  return `.${fraction}`.replace(/\.?0*$/, '');
}
