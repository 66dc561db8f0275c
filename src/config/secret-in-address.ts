const secretParameter = /[?#](?:.*[&;])?[\w.-]*(?:sig|key|secret|token|pass|credential)[\w.-]*=/i;

/** Names the part of a URL or of a store's URI that may be a secret. */
export function secretInAddress(text: string, isUrl = /https?:\/\//i.test(text)): string | undefined {
  if (/^(?:file|unix):\//i.test(text)) return undefined;
  // A secret key may contain slashes. The `container@account` of Azure has no colon.
  const hasUser = isUrl ? text.includes('@') : /^[^/@]*:.*@/s.test(text.replace(/^[^/]*:\/\//, ''));
  if (hasUser) return 'a user name or password';
  return (isUrl ? /[?#]./s : secretParameter).test(text) ? 'a query' : undefined;
}
