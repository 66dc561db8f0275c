/** One path that bytes can take from an executor to the store. */
export interface Plane {
  /** Either S3A alone, or the tasks of a Commitbridge job. */
  readonly writer: 's3a' | 'commitbridge';
  readonly store: 's3' | 'disk';
  /** Whether the tasks write files that are small enough to send inline, instead of large files. */
  readonly small: boolean;
  /** The daemon does not ask for Content-MD5, which shows what the checksums cost. */
  readonly unchecked?: true;
  /** The plane in which S3A uploads the same bytes. */
  readonly peer?: string;
  readonly settings: Readonly<Record<string, string>>;
}

const stream: Plane = { ...commitbridge(false), settings: { 'commitbridge.data-plane': 'stream' } };
const disk: Plane = {
  writer: 'commitbridge',
  store: 'disk',
  small: false,
  settings: { 'commitbridge.schemes': 'file' },
};

/** The planes, by the names that `--planes` and the result use. */
export const planes: Readonly<Record<string, Plane>> = {
  direct: commitbridge(false),
  direct_unchecked: { ...commitbridge(false), unchecked: true },
  stream,
  disk,
  s3a: s3a(false),
  inline: commitbridge(true),
  direct_small: { ...commitbridge(true), settings: { 'commitbridge.inline-limit': '0' } },
  s3a_small: s3a(true),
};

function commitbridge(small: boolean): Plane {
  return {
    writer: 'commitbridge',
    store: 's3',
    small,
    peer: `s3a${small ? '_small' : ''}`,
    settings: { 'commitbridge.inline-limit': small ? '1m' : '16k' },
  };
}

function s3a(small: boolean): Plane {
  const settings = { 'fs.s3a.performance.flags': '*', 'fs.s3a.fast.upload.buffer': 'bytebuffer' };
  return { writer: 's3a', store: 's3', small, settings };
}
