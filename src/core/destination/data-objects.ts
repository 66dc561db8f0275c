/**
 * Whether Spark and Hive treat a key below a directory as data. Directory markers and paths with a hidden
 * segment are not data.
 *
 * `_metadata` and `_common_metadata` describe data files and must be deleted with them, so they count as
 * data. So does the `_spark_metadata` directory of a streaming sink: while any of it exists, Spark reads only
 * the files that it lists.
 */
export function isDataObject(directoryKey: string, key: string): boolean {
  const segments = key.slice(directoryKey === '' ? 0 : directoryKey.length + 1).split('/');
  if (segments.length > 1 && segments[0] === '_spark_metadata') return true;
  if (key.endsWith('/') || key.endsWith('_$folder$')) return false;
  return segments.every((segment) => !isHidden(segment));
}

/** Whether a key is a data file with rows. Unlike {@link isDataObject}, this excludes metadata files. */
export function isDataFile(directoryKey: string, key: string): boolean {
  const describes = /(?:^|\/)_(?:spark_|common_)?metadata(?:\/|$)/.test(key.slice(directoryKey.length));
  return !describes && isDataObject(directoryKey, key);
}

function isHidden(segment: string): boolean {
  if (segment === '_metadata' || segment === '_common_metadata') return false;
  return segment.startsWith('.') || (segment.startsWith('_') && !segment.includes('='));
}
