// Checks for the tools that this repository needs. This module runs before `npm ci`, so it imports no packages. It must
// also run on Node versions that are too old, in order to report them.
import { spawnSync } from 'node:child_process';

/**
 * @typedef {object} Requirement
 * @property {string} name the tool's name in messages
 * @property {() => string | undefined} version returns the installed version, or undefined if the tool is missing
 * @property {string} atLeast
 * @property {string} howToGet
 */

/** @type {Record<string, Requirement>} */
const known = {
  node: {
    name: 'Node.js',
    version: () => process.versions.node,
    atLeast: '20.19',
    howToGet: 'https://nodejs.org/en/download, or your version manager (nvm install 22)',
  },
  jdk: {
    name: 'a JDK (javac, not only java)',
    version: () => versionOf('javac', ['-version'], /javac (\d+(?:\.\d+)*)/),
    atLeast: '17',
    howToGet:
      'apt-get install openjdk-17-jdk-headless, dnf install java-17-openjdk-devel, brew install openjdk@17',
  },
  java: {
    name: 'java',
    version: () => versionOf('java', ['-version'], /version "(\d+(?:\.\d+)*)/),
    atLeast: '17',
    howToGet: 'the JDK above: put its bin directory first on PATH',
  },
  maven: {
    name: 'Apache Maven',
    version: () => versionOf('mvn', ['--version'], /Apache Maven (\d+(?:\.\d+)*)/),
    atLeast: '3.6.3',
    howToGet: 'apt-get install maven, dnf install maven, brew install maven',
  },
  go: {
    name: 'Go',
    version: () => versionOf('go', ['version'], /go(\d+(?:\.\d+)*)/),
    atLeast: '1.25',
    howToGet: 'https://go.dev/dl, brew install go',
  },
  cargo: {
    name: 'Rust (cargo)',
    version: () => versionOf('cargo', ['--version'], /cargo (\d+(?:\.\d+)*)/),
    atLeast: '1.88',
    howToGet: 'https://rustup.rs, brew install rustup',
  },
  python: {
    name: 'Python',
    version: () => versionOf('python3', ['--version'], /Python (\d+(?:\.\d+)*)/),
    atLeast: '3.10',
    howToGet: 'apt-get install python3 python3-venv, brew install python',
  },
};

/** Caches the version of each command, because starting a JVM to ask for it is slow. */
const versionsFound = new Map();

export const forQuickstart = ['node', 'jdk', 'java', 'maven'];

/**
 * Returns an error message for each named tool that is missing or too old.
 * @param {string[]} names
 * @returns {string[]}
 */
export function missingRequirements(names) {
  return names.flatMap((name) => {
    const requirement = known[name];
    const found = requirement.version();
    if (found !== undefined && isAtLeast(found, requirement.atLeast)) return [];
    const problem = found === undefined ? 'was not found on PATH' : `is ${found}, which is too old`;
    return [
      `${requirement.name} ${problem}: version ${requirement.atLeast} or later is needed. Get it: ${requirement.howToGet}.`,
    ];
  });
}

/**
 * If any tool is missing or too old, prints a message for each such tool and exits.
 * @param {string[]} names
 * @param {string} purpose for example 'npm test'
 */
export function requireTools(names, purpose) {
  const missing =
    process.platform === 'win32'
      ? ['Windows is not supported. Run it in WSL: https://learn.microsoft.com/windows/wsl/install.']
      : missingRequirements(names);
  if (missing.length === 0) return;
  console.error(`${purpose} can't run on this machine:`);
  for (const message of missing) console.error(`  - ${message}`);
  process.exit(1);
}

/**
 * @param {string} command
 * @param {string[]} args
 * @param {RegExp} pattern captures the version in its first group
 */
function versionOf(command, args, pattern) {
  if (!versionsFound.has(command)) versionsFound.set(command, askVersion(command, args, pattern));
  return versionsFound.get(command);
}

function askVersion(command, args, pattern) {
  const { error, stdout, stderr } = spawnSync(command, args, { encoding: 'utf8', timeout: 60_000 });
  if (error !== undefined) return undefined;
  return pattern.exec(`${stdout}\n${stderr}`)?.[1];
}

/**
 * @param {string} found
 * @param {string} wanted
 */
export function isAtLeast(found, wanted) {
  const a = found.split('.').map(Number);
  const b = wanted.split('.').map(Number);
  for (let i = 0; i < b.length; i++) {
    const difference = (a[i] ?? 0) - b[i];
    if (difference !== 0) return difference > 0;
  }
  return true;
}
