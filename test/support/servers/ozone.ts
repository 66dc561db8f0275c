import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { installMavenJars } from '../java/maven-jars.js';
import { ManagedChild } from './child-process.js';
import { repoRoot } from './paths.js';
import { canWrite, startServer, type S3Server } from './s3-server.js';
import { smallJvm } from '../../../scripts/lib/small-jvm.mjs';

const version = '2.2.0';
const pom = join(repoRoot, 'test/support/servers/ozone/pom.xml');
const script = join(repoRoot, 'test/support/servers/ozone/start.sh');
const relay = join(repoRoot, 'test/support/servers/ozone/relay.mjs');

const services = {
  SCM_JARS: 'hdds-server-scm',
  MANAGER_JARS: 'ozone-manager',
  DATANODE_JARS: 'ozone-datanode',
  GATEWAY_JARS: 'ozone-s3gateway',
};

export type OzoneLayout = 'OBJECT_STORE' | 'FILE_SYSTEM_OPTIMIZED';

/** @returns the directory of each service's jars, by the name of its variable in the start script. */
export async function installOzone(): Promise<Record<string, string>> {
  const directories: Record<string, string> = {};
  for (const [variable, service] of Object.entries(services)) {
    directories[variable] = await installMavenJars({
      name: `${service}-${version}`,
      pom,
      properties: { service, 'ozone.version': version },
      purpose: 'Ozone, an S3 server of `npm run test:all`,',
    });
  }
  return directories;
}

/**
 * Some ports of a datanode cannot be bound to one address, so Ozone runs in a network namespace of its own. Two relays and
 * a unix socket connect its S3 gateway to a port on 127.0.0.1.
 */
const inNamespace = `
"$NODE" "$RELAY" "$PORT" s3.sock &
unshare --map-root-user --net --uts sh -ec '"$NODE" "$RELAY" s3.sock 9878 & sh "$SCRIPT"'`;

const openedPackages = [
  ...['java.nio', 'java.lang', 'java.lang.reflect', 'sun.net.dns', 'sun.net.util'].map(
    (name) => `java.base/${name}`,
  ),
  'java.management/com.sun.jmx.mbeanserver',
];

/** Starts four JVMs. Buckets that are created through S3 get the given layout. Ozone accepts any keys. */
export async function startOzone(layout: OzoneLayout): Promise<S3Server> {
  const jars = await installOzone();
  return startServer('ozone', { isReady: canWrite }, async ({ port, dir }) => {
    await mkdir(join(dir, 'conf'), { recursive: true });
    await writeFile(join(dir, 'conf/ozone-site.xml'), siteFile(dir, layout));
    await writeFile(join(dir, 'conf/log4j.properties'), logSettings);
    const opens = openedPackages.map((name) => `--add-opens=${name}=ALL-UNNAMED`);
    return ManagedChild.start('sh', ['-ec', inNamespace], {
      cwd: dir,
      env: {
        ...jars,
        JVM_OPTIONS: ['-Xmx512m', ...smallJvm, ...opens].join(' '),
        NODE: process.execPath,
        RELAY: relay,
        SCRIPT: script,
        PORT: String(port),
      },
    });
  });
}

const logSettings = `log4j.rootLogger=WARN,console
log4j.appender.console=org.apache.log4j.ConsoleAppender
log4j.appender.console.layout=org.apache.log4j.SimpleLayout
`;

function siteFile(dir: string, layout: OzoneLayout): string {
  const properties = Object.entries({
    'ozone.metadata.dirs': join(dir, 'meta'),
    'hdds.datanode.dir': join(dir, 'data'),
    'ozone.scm.datanode.id.dir': join(dir, 'meta'),
    'ozone.scm.names': '127.0.0.1',
    'ozone.scm.client.address': '127.0.0.1',
    'ozone.scm.block.client.address': '127.0.0.1',
    'ozone.om.address': '127.0.0.1',
    'ozone.om.http.enabled': false,
    'ozone.scm.http.enabled': false,
    'hdds.datanode.http.enabled': false,
    'ozone.s3g.webadmin.http-bind-host': '127.0.0.1',
    'ozone.s3g.http-address': '127.0.0.1:9878',
    'ozone.s3g.http-bind-host': '127.0.0.1',
    'ozone.s3g.default.bucket.layout': layout,
    'ozone.replication': 1,
    'ozone.server.default.replication': 1,
    'ozone.server.default.replication.type': 'RATIS',
    'hdds.scm.safemode.min.datanode': 1,
    'hdds.scm.wait.time.after.safemode.exit': '0s',
    'hdds.heartbeat.interval': '2s',
    'ozone.scm.pipeline.creation.interval': '3s',
    'ozone.scm.container.size': '1GB',
    'ozone.scm.block.size': '16MB',
    'hdds.datanode.volume.min.free.space': '100MB',
    'ozone.scm.datanode.ratis.volume.free-space.min': '10MB',
  }).map(([name, value]) => `<property><name>${name}</name><value>${String(value)}</value></property>`);
  return `<configuration>\n${properties.join('\n')}\n</configuration>\n`;
}
