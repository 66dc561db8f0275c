/**
 * `?` and `#` are legal in an object's key, so names such as `monkey`, `sort_key` and `design` must not
 * match.
 */
const credentialParameters = [
  /[\w.-]*(?:secret|token|signature|credentials?|pass(?:word|wd|phrase)|authorization)=/,
  /[\w.-]*(?:access|secret|account|api|private|shared|sas|customer|encryption)[_.-]?key[\w.-]*=/,
  /(?:[\w.-]*[_.-])?(?:sig|auth|pass|pwd)=/,
  /key=[^&;]{16}/,
];
const secretParameter = new RegExp(
  `[?#](?:.*[&;])?(?:${credentialParameters.map(({ source }) => source).join('|')})`,
  'i',
);

/** Shortens a rejected address for a message. A secret key may contain `/` and `@`. */
export function withoutCredentials(address: string): string {
  return address.replace(/^(\w+:\/+)?.*@/s, '$1…@').replace(/\?.*/s, '?…');
}

/** Names the part of a URL or of a store's URI that may be a secret. */
export function secretInAddress(text: string, isUrl = /https?:\/\//i.test(text)): string | undefined {
  if (/^(?:file|unix):\//i.test(text)) return undefined;
  // A secret key may contain slashes. The `container@account` of Azure has no colon.
  const hasUser = isUrl ? text.includes('@') : /^[^/@]*:.*@/s.test(text.replace(/^[^/]*:\/\//, ''));
  if (hasUser) return 'a user name or password';
  return (isUrl ? /[?#]./s : secretParameter).test(text) ? 'a query' : undefined;
}
