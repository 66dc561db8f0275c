// Builds the packages of an earlier version from its last commit.
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { buildRelease } from '../support/daemon/releases.js';
import { cacheDir, installOnce, runTool } from '../support/servers/index.js';

const pomOf = (version: string): string => `<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.commitbridge</groupId>
  <artifactId>commitbridge-hadoop</artifactId>
  <version>${version}</version>
</project>`;

export async function earlierPackages(
  version: string,
  commit: string,
): Promise<Record<'tarball' | 'wheel' | 'maven', string>> {
  const purpose = `the packages of ${version}`;
  const built = dirname(dirname(await buildRelease(commit)));
  const home = await installOnce(join(cacheDir, `packages-${commit}`), commit, async (output) => {
    const cwd = join(output, 'source');
    await cp(built, cwd, { recursive: true });
    await runTool('npm', ['pack', '--ignore-scripts', '--pack-destination', output], { purpose, cwd });

    for (const name of ['package.json', 'dist'])
      await cp(join(cwd, name), join(cwd, 'clients/python/src/commitbridge/bundle', name), {
        recursive: true,
      });
    const build = ['-m', 'build', '--no-isolation', '--wheel', '--outdir', output, 'clients/python'];
    await runTool(join(cacheDir, 'python-build-venv/bin/python'), build, { purpose, cwd });

    await runTool('mvn', ['-B', '-q', '-f', 'java-shim', 'package', '-DskipTests', '-Dmaven.test.skip'], {
      purpose,
      cwd,
    });
    const artifact = join(
      output,
      `maven/io/commitbridge/commitbridge-hadoop/${version}/commitbridge-hadoop-${version}`,
    );
    await mkdir(dirname(artifact), { recursive: true });
    await cp(join(cwd, `java-shim/bundle/target/commitbridge-hadoop-${version}.jar`), `${artifact}.jar`);
    await writeFile(`${artifact}.pom`, pomOf(version));
  });
  return {
    tarball: join(home, `commitbridge-${version}.tgz`),
    wheel: join(home, `commitbridge-${version}-py3-none-any.whl`),
    maven: join(home, 'maven'),
  };
}
