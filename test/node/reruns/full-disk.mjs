// Preloaded into an engine that writes to a disk, on which there is then no space for uploads.
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';

const { mkdir } = fs;
fs.mkdir = (path, options) =>
  String(path).includes('/.uploads/')
    ? Promise.reject(Object.assign(new Error('no space left on device'), { code: 'ENOSPC' }))
    : mkdir(path, options);
syncBuiltinESMExports();
