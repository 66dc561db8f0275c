// npm run build: bundles the daemon into dist. The bundle starts in half the time that 1,300 separate modules take.
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundle } from './lib/bundle.mjs';
import { licensesOf } from './lib/licenses.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const outdir = join(root, 'dist');

const { outputFiles, metafile } = await bundle({
  outdir,
  entryPoints: [join(root, 'src/main.ts'), join(root, 'src/index.ts')],
  chunkNames: '[name]-[hash]',
  splitting: true,
  format: 'esm',
  sourcemap: true,
  sourcesContent: false,
  // The bundled CommonJS packages call `require`, some through eval, and ES modules do not define it.
  // `import.meta` is empty if a program bundles the library as CommonJS.
  banner: {
    js: "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url ?? process.execPath);",
  },
});
const licenses = { path: join(outdir, 'LICENSES'), contents: licensesOf(root, metafile) };
const types = { path: join(outdir, 'index.d.ts'), contents: await readFile(join(root, 'src/client/api.ts')) };
const files = [...outputFiles, licenses, types];

// Another process may start the daemon during the build. So each file is replaced atomically, and main.js is written
// after the files that it imports.
await mkdir(outdir, { recursive: true });
const isMain = ({ path }) => basename(path) === 'main.js';
for (const { path, contents } of files.sort((a, b) => isMain(a) - isMain(b))) {
  const written = `${path}.${process.pid}`;
  await writeFile(written, contents, { mode: isMain({ path }) ? 0o755 : 0o644 });
  await rename(written, path);
}
const current = new Set(files.map(({ path }) => basename(path)));
for (const name of await readdir(outdir)) {
  if (!current.has(name) && !/\.\d+$/.test(name))
    await rm(join(outdir, name), { recursive: true, force: true });
}
