import { join } from 'node:path';
import { stringify } from 'yaml';
import { startProxyServer, type ProxyServer } from './proxy-server.js';
import { installCondaPackage } from './system-packages.js';

export async function installTraefik(): Promise<string> {
  return join(await installCondaPackage('traefik', '3.7.1', 'The suite `proxies`'), 'traefik');
}

/** Starts Traefik as a gRPC load balancer without TLS. It responds with 404 until its routes are loaded. */
export async function startTraefik(daemons: readonly string[]): Promise<ProxyServer> {
  const traefik = await installTraefik();
  const servers = daemons.map((address) => ({ url: `h2c://${address}` }));
  return startProxyServer('traefik', (port, dir) => ({
    command: traefik,
    args: [`--configFile=${join(dir, 'traefik.yaml')}`],
    files: {
      'traefik.yaml': stringify({
        global: { checkNewVersion: false, sendAnonymousUsage: false },
        entryPoints: { grpc: { address: `127.0.0.1:${port}` } },
        providers: { file: { filename: join(dir, 'routes.yaml'), watch: false } },
        accessLog: { filePath: join(dir, 'access.log') },
      }),
      'routes.yaml': stringify({
        http: {
          routers: { all: { rule: 'PathPrefix(`/`)', service: 'daemons' } },
          services: { daemons: { loadBalancer: { servers } } },
        },
      }),
    },
  }));
}
