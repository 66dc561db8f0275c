import { CommitterApp } from '../../../src/app/app.js';
import { Maintenance } from '../../../src/app/gc/maintenance.js';
import { connectToEngine } from '../../../src/client/engine-connection.js';
import { GcShares } from '../../../src/wiring/gc-shares.js';

/** The parts of one release that a simulated program is made of. */
export interface Engine {
  readonly CommitterApp: typeof CommitterApp;
  readonly Maintenance: typeof Maintenance;
  readonly connectToEngine: typeof connectToEngine;
  /** Release 86516a3a has no share of `gc`. */
  readonly GcShares?: typeof GcShares;
}

export const currentEngine: Engine = { CommitterApp, Maintenance, connectToEngine, GcShares };
