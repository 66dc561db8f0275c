/** One path that bytes can take from an executor to the store. */
export interface Plane {
  /** Either S3A alone, or the tasks of a Commitbridge job. */
  readonly writer: 's3a' | 'commitbridge';
  readonly store: 'http' | 'https' | 'disk';
  /** Whether the tasks write files that are small enough to send inline, instead of large files. */
  readonly small: boolean;
  /** The daemon does not ask for Content-MD5, which shows what the checksums cost. */
  readonly unchecked?: true;
  /** The plane in which S3A uploads the same bytes. */
  readonly peer?: string;
  readonly settings: Readonly<Record<string, string>>;
}

const stream: Plane = { ...commitbridge('http', false), settings: { 'commitbridge.data-plane': 'stream' } };
const disk: Plane = {
  writer: 'commitbridge',
  store: 'disk',
  small: false,
  settings: { 'commitbridge.schemes': 'file' },
};

/** The planes, by the names that `--planes` and the result use. */
export const planes: Readonly<Record<string, Plane>> = {
  direct: commitbridge('http', false),
  direct_unchecked: { ...commitbridge('http', false), unchecked: true },
  stream,
  disk,
  s3a: s3a('http', false),
  direct_https: commitbridge('https', false),
  s3a_https: s3a('https', false),
  inline: commitbridge('http', true),
  direct_small: { ...commitbridge('http', true), settings: { 'commitbridge.inline-limit': '0' } },
  s3a_small: s3a('http', true),
  inline_https: commitbridge('https', true),
  s3a_small_https: s3a('https', true),
};

function commitbridge(store: 'http' | 'https', small: boolean): Plane {
  return {
    writer: 'commitbridge',
    store,
    small,
    peer: `s3a${small ? '_small' : ''}${store === 'https' ? '_https' : ''}`,
    settings: { 'commitbridge.inline-limit': small ? '1m' : '16k' },
  };
}

function s3a(store: 'http' | 'https', small: boolean): Plane {
  const settings = { 'fs.s3a.performance.flags': '*', 'fs.s3a.fast.upload.buffer': 'bytebuffer' };
  return { writer: 's3a', store, small, settings };
}
