/** Leaves out the columns that have no value, such as that of a peer which did not run. */
export function markdownTable([head = [], ...rows]: readonly (readonly string[])[]): string {
  const columns = [...head.keys()].filter((column) => rows.some((row) => (row[column] ?? '') !== ''));
  const line = (cells: readonly string[]): string =>
    `| ${columns.map((column) => cells[column] ?? '').join(' | ')} |\n`;
  return [line(head), `${'|---'.repeat(columns.length)}|\n`, ...rows.map(line)].join('');
}
