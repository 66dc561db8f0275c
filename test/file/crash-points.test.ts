import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import {
  InterceptedStore,
  type Send,
  type StoreRequest,
} from '../../src/adapters/decorators/intercepted-store.js';
import { decodeUpload } from '../../src/adapters/uploads/upload-description.js';
import type { CallOptions, ObjectStore } from '../../src/ports/object-store.js';
import { crashPoints, type Sites } from '../proof/crash-points.js';
import { isRead } from '../proof/faults.js';
import { RealTime } from '../proof/real-time.js';
import { inlineScenarios } from '../proof/scenarios/inline.js';
import { oneJobScenarios } from '../proof/scenarios/one-job.js';
import { raceScenarios } from '../proof/scenarios/races.js';
import { restartScenarios } from '../proof/scenarios/restarts.js';
import type { RawObject, RawUpload } from '../proof/world-store.js';
import { adapterAt, bucket, newDirectory, removeDirectory } from './adapter-at.js';

/**
 * Runs one store call at a time, and takes a snapshot of the disk after each, so that invariant checks see a consistent
 * state. deaths.test.ts covers crashes in the middle of a call.
 */
class WatchedDisk extends InterceptedStore {
  objects = new Map<string, RawObject>();
  open: RawUpload[] = [];
  last: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly adapter: ObjectStore,
    private readonly top: string,
  ) {
    super(adapter);
  }

  protected around<T>({ kind }: StoreRequest, call: CallOptions, send: Send<T>): Promise<T> {
    const answer = this.last
      .then(() => send(call))
      .finally(() => (isRead(kind) || kind === 'part' ? undefined : this.snapshot()));
    this.last = answer.catch(() => undefined);
    return answer;
  }

  private async snapshot(): Promise<void> {
    const objects = new Map<string, RawObject>();
    const open: RawUpload[] = [];
    for (const entry of readdirSync(this.top, { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name);
      const key = relative(this.top, path);
      if (entry.name === 'upload.json')
        open.push({
          ...decodeUpload(readFileSync(path), path),
          uploadId: basename(dirname(path)),
          state: 'open',
        });
      if (!entry.isFile() || key.includes('/.uploads/')) continue;
      const body = readFileSync(path);
      const known = this.objects.get(key);
      objects.set(
        key,
        known && body.equals(known.body) ? known : { ...(await this.adapter.head({ bucket, key }))!, body },
      );
    }
    Object.assign(this, { objects, open });
  }
}

const sites: Sites = {
  store: 'file',
  start() {
    const top = newDirectory();
    const time = new RealTime();
    let disk: WatchedDisk;
    return Promise.resolve({
      makeStore: ({ capabilities: { presign = true }, nowMs }) => {
        disk = new WatchedDisk(adapterAt(top, { capabilities: { presign }, fsync: false }, nowMs), top);
        const raw = time.watched(disk, {
          entries: () => disk.objects,
          peek: ({ key }) => disk.objects.get(key),
          uploads: () => disk.open,
        });
        return { raw, nextResponse: time.nextResponse, turn: time.turn };
      },
      async stop() {
        await disk.last;
        removeDirectory(top);
      },
    });
  },
};

crashPoints(
  sites,
  'jobs, aborts and restarts',
  [...oneJobScenarios, ...inlineScenarios, ...raceScenarios, ...restartScenarios],
  ['overwrite', 'replace destination', 'inline', 'abortJob right after the decision'],
);
