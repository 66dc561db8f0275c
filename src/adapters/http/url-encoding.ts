/** URL encoding of paths and query strings, as S3 and OSS signatures require it. */

export type Query = Readonly<Record<string, string>>;

export function encodeKey(key: string): string {
  // Fast path: most keys need no encoding, and this check costs a tenth as much as encoding.
  if (/^[\w.~/-]*$/.test(key)) return key;
  return key.split('/').map(encodeRfc3986).join('/');
}

/** Returns the query string with its leading `?`, or an empty string if there are no parameters. */
export function encodeQuery(query: Readonly<Record<string, string | string[] | null>>): string {
  const text = Object.entries(query)
    .map(([name, value]) => `${encodeRfc3986(name)}=${encodeRfc3986(String(value))}`)
    .join('&');
  return text === '' ? '' : `?${text}`;
}

/** Percent-encodes everything except letters, digits and `-._~`, as signatures require. */
function encodeRfc3986(text: string): string {
  if (/^[\w.~-]*$/.test(text)) return text;
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

/** Splits a URL before its path. `URL` would resolve `..` in the path, and so change the key. */
export function splitUrl(url: string): { readonly origin: string; readonly path: string } {
  const pathAt = url.indexOf('/', url.indexOf('//') + 2);
  return { origin: url.slice(0, pathAt), path: url.slice(pathAt) };
}
