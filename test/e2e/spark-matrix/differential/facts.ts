// Reads the state that a program reports after a statement. `State.java` in java-shim/it writes these facts.

export function captured(facts: string[], pattern: RegExp): string[] {
  return facts.flatMap((fact) => pattern.exec(fact)?.[1] ?? []);
}

export function tableLocation(state: string[]): string {
  return captured(state, /^t location Some\((.*)\)$/)[0] ?? '';
}

/**
 * Returns the partitions of a Hive table that are not in their default directory.
 * @param spelling Hive names a directory in lower case, but Spark keeps the case of the column.
 */
export function movedPartitions(
  state: string[],
  spelling: 'hive' | 'spark' = 'hive',
): { spec: string; location: string; defaultDirectory: string }[] {
  return state.flatMap((fact) => {
    const [, spec, uri = ''] = /^t partition (.*) location Some\((.*)\)$/.exec(fact) ?? [];
    if (spec === undefined) return [];
    const name = (spelling === 'hive' ? spec.toLowerCase() : spec)
      .replace('x/y=%', 'x%2Fy%3D%25')
      .replace(/__\w+__/, (text) => text.toUpperCase());
    const defaultDirectory = `${tableLocation(state)}/${name.replaceAll(' -> ', '=')}`;
    const location = decodeURI(uri);
    return location === defaultDirectory ? [] : [{ spec, location, defaultDirectory }];
  });
}

export function isFile(change: string): boolean {
  return /^\w+: file /.test(change);
}
