import { afterAll, beforeAll, expect, onTestFinished } from 'vitest';
import { connectToDaemon } from '../../../src/client/daemon/daemon-connection.js';
import { Daemon } from '../../support/daemon/daemon.js';
import { Observer, StoreReader } from '../../support/observer/index.js';
import { startVersityGw, type S3Server } from '../../support/servers/index.js';
import { startNginx } from '../../support/servers/nginx.js';
import type { ProxyServer } from '../../support/servers/proxy-server.js';
import { Gate } from '../spark/gate.js';

/** A client that runs one job, whose files have more than 64 KB each. */
export interface Writer {
  readonly files: number;
  /** Returns the job's error, or an empty text. `table` is a prefix in the bucket `lake`. */
  write(endpoint: string, table: string): Promise<string>;
}

/** Two daemons on a real S3 server for one test file, and what a job must survive behind their proxy. */
export class TwoDaemons {
  server!: S3Server;
  #reader!: StoreReader;
  readonly #members: { daemon: Daemon; observer: Observer }[] = [];
  #tables = 0;

  constructor() {
    beforeAll(async () => {
      this.server = await startVersityGw();
      this.#reader = new StoreReader(this.server, 'lake');
      await this.#reader.createBucket();
      await Promise.all([this.#addDaemon(), this.#addDaemon()]);
    });
    afterAll(async () => {
      for (const { daemon, observer } of this.#members) {
        await daemon.stop();
        await observer.stop();
      }
      this.#reader.close();
      await this.server.stop();
    });
  }

  /** @param afterCuts runs when the client has retried a cut call, and before further cuts. */
  async expectCommitToSurviveCuts(writer: Writer, afterCuts?: () => void): Promise<void> {
    const proxy = await this.#behind((daemons) => startNginx({ daemons, callTimeoutMs: 1_500 }));
    const cuts = async () => (await proxy.calls()).filter((line) => /\/CommitJob\w* 504 /.test(line)).length;
    const [table, gates] = [this.#newTable('direct'), this.#holdDecisions()];
    let error: string | undefined;
    const written = writer.write(proxy.address, table).then((text) => (error = text));
    await expect.poll(async () => error !== undefined || (await cuts()) >= 2).toBe(true);
    afterCuts?.();
    const hasGivenUp = async () => (await proxy.calls()).some((line) => line.includes('/AbortJob '));
    await expect.poll(async () => error !== undefined || (await cuts()) >= 4 || hasGivenUp()).toBe(true);
    expect(await this.#visible(table)).toEqual([]);
    for (const gate of gates) gate.open();
    expect(await written).toBe('');
    expect(await cuts()).toBeGreaterThanOrEqual(4);
    await this.#expectPublished(table, writer);
  }

  async expectCommitToSurviveKill(
    writer: Writer,
    startProxy: (daemons: string[]) => Promise<ProxyServer>,
  ): Promise<void> {
    const proxy = await this.#behind(startProxy);
    const [table, gates] = [this.#newTable('direct'), this.#holdDecisions()];
    const written = writer.write(proxy.address, table);
    const busy = await Promise.race([
      written,
      ...gates.map(({ reached }, index) => reached.then(() => index)),
    ]);
    if (typeof busy === 'string') throw new Error(`The job ended before its decision: ${busy}`);
    const { daemon } = this.#members[busy]!;
    await daemon.kill();
    onTestFinished(() => daemon.restart());
    gates[busy]!.drop();
    gates[1 - busy]!.open();
    expect(await written).toBe('');
    await this.#expectPublished(table, writer);
  }

  async expectSizeLimitToBeNamed(writer: Writer): Promise<void> {
    const proxy = await this.#behind((daemons) => startNginx({ daemons, maxRequestBytes: 32 * 1024 }));
    const table = this.#newTable('streamed');
    const error = await writer.write(proxy.address, table);
    expect(error).toMatch(/UploadPart failed, because a proxy .*client_max_body_size 0/);
    expect(error).not.toContain('<html>');
    expect(await this.#visible(table)).toEqual([]);
  }

  async #addDaemon(): Promise<void> {
    const observer = await Observer.start({ endpoint: this.server.endpoint });
    const roots = [
      { uri: 's3://lake/direct/', store: 'main' },
      { uri: 's3://lake/streamed/', store: 'main', dataPlane: 'stream' },
    ];
    const store = { ...this.server, endpoint: observer.endpoint };
    const daemon = await Daemon.startOnTables({ store, bucket: 'lake', config: { roots } });
    this.#members.push({ daemon, observer });
  }

  async #behind(start: (daemons: string[]) => Promise<ProxyServer>): Promise<ProxyServer> {
    const proxy = await start(this.#members.map(({ daemon }) => daemon.endpoint));
    const connection = connectToDaemon({ endpoints: proxy.address }, {});
    onTestFinished(() => proxy.stop());
    await expect.poll(() => connection.limits('')).toBeDefined();
    await connection.close();
    return proxy;
  }

  #holdDecisions(): Gate[] {
    const gates = this.#members.map(
      ({ observer }) => new Gate(observer, { kind: 'put', key: /decision\.json$/ }),
    );
    onTestFinished(() => gates.forEach((gate) => gate.open()));
    return gates;
  }

  #newTable(root: string): string {
    return `${root}/table-${this.#tables++}`;
  }

  async #visible(table: string): Promise<string[]> {
    return (await this.#reader.listObjects(`${table}/`)).map(({ key }) => key.slice(table.length + 1));
  }

  async #expectPublished(table: string, { files }: Writer): Promise<void> {
    const visible = await this.#visible(table);
    expect(visible).toContain('_SUCCESS');
    expect(visible).toHaveLength(files + 1);
  }
}
