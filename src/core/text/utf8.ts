const encoder = new TextEncoder();

/** The length in UTF-8 bytes, which is how stores measure keys. */
export function utf8Length(text: string): number {
  return Buffer.byteLength(text, 'utf8');
}

export function utf8Bytes(text: string): Uint8Array {
  return encoder.encode(text);
}

const surrogate = /[\ud800-\udfff]/;

/** Compares in listing order. Stores sort by UTF-8 bytes, whereas JavaScript compares UTF-16 code units. */
export function compareUtf8(a: string, b: string): number {
  if (a === b) return 0;
  // Fast path: the built-in comparison is many times faster, and gives the same order if there are no
  // surrogates.
  return surrogate.test(a) || surrogate.test(b) ? compareByCodePoint(a, b) : a < b ? -1 : 1;
}

/** Sorts in place, by {@link compareUtf8}. */
export function sortUtf8(texts: string[]): string[] {
  return texts.some((text) => surrogate.test(text)) ? texts.sort(compareUtf8) : texts.sort();
}

function compareByCodePoint(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i);
    const y = b.charCodeAt(i);
    if (x === y) continue;
    // A surrogate is part of a code point above U+FFFF, so it sorts after every other code unit.
    const surrogateX = x >= 0xd800 && x <= 0xdfff;
    const surrogateY = y >= 0xd800 && y <= 0xdfff;
    if (surrogateX !== surrogateY) return surrogateX ? 1 : -1;
    return x < y ? -1 : 1;
  }
  return a.length - b.length;
}
