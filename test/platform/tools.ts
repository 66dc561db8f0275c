import { delimiter } from 'node:path';
import { installCondaPackage } from '../support/servers/system-packages.js';

const versions = {
  actionlint: '1.7.12',
  grpcurl: '1.9.3',
  'kubernetes-helm': '4.2.0',
  'kubernetes-server': '1.34.3',
  'kubernetes-client': '1.34.3',
  etcd: '3.4.16',
};

/** Installs the tools once, and returns a PATH that has them. */
export async function installPlatformTools(): Promise<string> {
  const folders = [];
  for (const [name, version] of Object.entries(versions))
    folders.push(await installCondaPackage(name, version, 'The suite `platform`'));
  return [...folders, process.env['PATH']].join(delimiter);
}
