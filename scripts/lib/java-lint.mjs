// Runs Checkstyle on every Java file of the repository that is not exempt.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from './run.mjs';
import { root } from './setup.mjs';
import { smallJvm } from './small-jvm.mjs';

/** Directories of generated or fetched files. Hidden directories are skipped too. */
const skipped = new Set(['node_modules', 'target']);

const exemptFile = 'java-shim/lint/exempt.txt';

/** Throws if Checkstyle has findings, or if an exempt file no longer exists. */
export async function lintJava() {
  const lines = readFileSync(join(root, exemptFile), 'utf8').split(/\r?\n/);
  const exempt = lines.filter((line) => line !== '' && !line.startsWith('#'));
  const files = ['java-shim', 'bench', 'clients', 'test'].flatMap(javaFilesBelow);
  const stale = exempt.filter((file) => !files.includes(file));
  if (stale.length > 0)
    throw new Error(`${exemptFile} names files that do not exist. Remove these lines:\n${stale.join('\n')}`);
  await checkstyle(files.filter((file) => !exempt.includes(file)));
}

/** Throws if Checkstyle accepts a faulty file, so that a broken configuration cannot pass as clean code. */
export async function requireLintFindsFaults() {
  const directory = mkdtempSync(join(tmpdir(), 'commitbridge-lint-'));
  try {
    const file = join(directory, 'Faulty.java');
    const method = 'boolean isA(String s) {\n    return s.toLowerCase() == "a";\n  }';
    writeFileSync(file, `import java.util.List;\n\nclass Faulty {\n  ${method}\n}\n`);
    const findings = await checkstyle([file]).then(
      () => '',
      (error) => error.message,
    );
    const rules = ['UnusedImports', 'StringLiteralEquality', 'DefaultLocaleOrCharset'];
    const missed = rules.filter((rule) => !findings.includes(`[${rule}]`));
    if (missed.length > 0) throw new Error(`Checkstyle did not report ${missed.join(', ')}:\n${findings}`);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** @param {string[]} files */
async function checkstyle(files) {
  const jvm = [...smallJvm, '-cp', join(root, '.cache/checkstyle/jars/*')];
  const main = ['com.puppycrawl.tools.checkstyle.Main', '-c', 'java-shim/lint/checkstyle.xml'];
  const output = await run('java', [...jvm, ...main, ...files], { cwd: root });
  // The exit code is the number of findings, so the system reports 256 of them as success.
  if (output.includes('[ERROR]')) throw new Error(output);
}

/** @param {string} directory @returns {string[]} */
function javaFilesBelow(directory) {
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = `${directory}/${entry.name}`;
    if (!entry.isDirectory()) return entry.name.endsWith('.java') ? [path] : [];
    return skipped.has(entry.name) || entry.name.startsWith('.') ? [] : javaFilesBelow(path);
  });
}
