import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { spreadVersion, versionsAgree } from '../../../scripts/lib/versions.mjs';

const pom = (module: string, version: string): string =>
  `<groupId>io.commitbridge</groupId>\n<artifactId>commitbridge-${module}</artifactId>\n<version>${version}</version>
   <dependency><groupId>io.grpc</groupId><artifactId>grpc-stub</artifactId><version>1.2.3</version></dependency>`;

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'commitbridge-versions-'));
  const files = {
    'package.json': '{ "version": "1.2.0" }',
    'package-lock.json': '{ "version": "1.2.0", "packages": { "": { "version": "1.2.0" } } }',
    'src/wiring/version.ts': "export const version = '1.1.0';\n",
    'clients/python/pyproject.toml': '[project]\nversion = "1.1.0"\n',
    'clients/rust/Cargo.toml':
      '[package]\nversion = "1.1.0"\n\n[dependencies]\nmd5 = { version = "0.8.1" }\n',
    'clients/rust/Cargo.lock':
      '[[package]]\nname = "commitbridge"\nversion = "1.1.0"\n\n[[package]]\nname = "md5"\nversion = "0.8.1"\n',
    'java-shim/pom.xml': pom('java', '1.1.0'),
    'java-shim/client/pom.xml': pom('java', '1.1.0'),
    'README.md': 'commitbridge-hadoop-1.1.0.jar runs on Spark 3.5.8',
    'docs/spark.md':
      '--packages io.commitbridge:commitbridge-hadoop:1.1.0,org.apache.hadoop:hadoop-aws:3.4.2',
    'docs/tasks/plugin.md': 'io.commitbridge:commitbridge-daemon-linux-amd64:1.1.0',
    'docs/tasks/image.md': 'docker build -t commitbridge:1.1.0 .',
    'deploy/helm/commitbridge/Chart.yaml': 'version: 1.1.0\n',
    'deploy/pod.yaml': 'image: commitbridge:1.1.0',
  };
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  }
});

afterEach(() => {
  rmSync(root, { recursive: true });
});

it('versionsAgree reports outdated Commitbridge version numbers in files, and spreadVersion updates only those', () => {
  const others = [
    'src/wiring/version.ts',
    'deploy/helm/commitbridge/Chart.yaml',
    'clients/python/pyproject.toml',
    'clients/rust/Cargo.toml',
  ];
  others.push('clients/rust/Cargo.lock', 'java-shim/pom.xml');
  others.push('java-shim/client/pom.xml', 'README.md', 'docs/spark.md', 'docs/tasks/image.md');
  others.push('docs/tasks/plugin.md', 'deploy/pod.yaml');
  const refused = others.map((file) => `${file}: 1.1.0`).join('\n');
  expect(() => {
    versionsAgree(root);
  }).toThrow(refused);
  expect(spreadVersion(root)).toEqual(others);
  versionsAgree(root);
  expect(readFileSync(join(root, 'docs/spark.md'), 'utf8')).toBe(
    '--packages io.commitbridge:commitbridge-hadoop:1.2.0,org.apache.hadoop:hadoop-aws:3.4.2',
  );
  expect(readFileSync(join(root, 'java-shim/client/pom.xml'), 'utf8')).toContain('<version>1.2.3</version>');
});

it('versionsAgree rejects a file that must declare the version but does not', () => {
  spreadVersion(root);
  writeFileSync(join(root, 'src/wiring/version.ts'), 'export const version = process.version;\n');
  expect(() => {
    versionsAgree(root);
  }).toThrow('src/wiring/version.ts: none');
});
