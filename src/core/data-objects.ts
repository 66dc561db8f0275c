/**
 * Whether a key below a directory is data, in the eyes of Spark and Hive: no marker of a directory, and no segment
 * that they hide. `_metadata` and `_common_metadata` describe data files and go with them, and so does all of the
 * `_spark_metadata` of a streaming sink: while any of it is there Spark reads the files that it names and no others.
 */
export function isDataObject(directoryKey: string, key: string): boolean {
  const segments = key.slice(directoryKey === '' ? 0 : directoryKey.length + 1).split('/');
  if (segments.length > 1 && segments[0] === '_spark_metadata') return true;
  if (key.endsWith('/') || key.endsWith('_$folder$')) return false;
  return segments.every((segment) => !isHidden(segment));
}

/** Data with rows in it, and not what describes such. */
export function isDataFile(directoryKey: string, key: string): boolean {
  const describes = /(?:^|\/)_(?:spark_|common_)?metadata(?:\/|$)/.test(key.slice(directoryKey.length));
  return !describes && isDataObject(directoryKey, key);
}

function isHidden(segment: string): boolean {
  if (segment === '_metadata' || segment === '_common_metadata') return false;
  return segment.startsWith('.') || (segment.startsWith('_') && !segment.includes('='));
}
