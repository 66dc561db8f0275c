import type { AppContext } from '../app/app.js';
import { checkStore, type CheckStoreInput } from '../app/reads/check-store.js';
import { deletionHarmsJob } from '../app/directories/deletion-harms-job.js';
import { givesProtection } from '../app/requests/gives-protection.js';
import { serverInfo } from '../app/server-info.js';
import { CommitterError } from '../core/errors.js';
import { parseProtection } from '../core/job/protection.js';
import { protocolVersion } from '../core/protocol-version.js';
import type { AdminServiceHandlers } from './generated/commitbridge/v1/AdminService.js';
import { unary } from './handler.js';

const wirePlanes = {
  direct: 'DATA_PLANE_DIRECT',
  inline: 'DATA_PLANE_INLINE',
  stream: 'DATA_PLANE_STREAM',
} as const;

const sightings: Readonly<Record<string, CheckStoreInput['sighting']>> = {
  SIGHTING_PRESENT: 'present',
  SIGHTING_ABSENT: 'absent',
  SIGHTING_FAILED: 'failed',
};

const wireVerdicts = {
  same: 'STORE_VERDICT_SAME',
  different: 'STORE_VERDICT_DIFFERENT',
  unknown: 'STORE_VERDICT_UNKNOWN',
  undecided: 'STORE_VERDICT_UNDECIDED',
} as const;

export function adminService(ctx: AppContext): AdminServiceHandlers {
  return {
    GetServerInfo: unary(ctx, async ({ destination, protection, deletedDirectories }, { principal }) => {
      const info = serverInfo(ctx, destination, principal);
      return {
        version: info.version,
        minProtocolVersion: 1,
        maxProtocolVersion: protocolVersion,
        dataPlanes: info.dataPlanes.map((plane) => wirePlanes[plane]),
        limits: info.limits,
        capabilities: info.capabilities,
        givesProtection:
          protection !== null &&
          (await givesProtection(ctx, destination, parseProtection(protection) ?? {}, principal)),
        deletionHarmsJob: await deletionHarmsJob(ctx, destination, deletedDirectories, principal),
      };
    }),
    CheckStore: unary(ctx, async (request, { principal }) => {
      const sighting = sightings[request.sighting];
      if (sighting === undefined && request.witnessKey !== '')
        throw new CommitterError('INVALID_FIELD', 'sighting must say what the client saw at witness_key');
      const result = await checkStore(ctx, { ...request, sighting }, principal);
      return 'verdict' in result ? { ...result, verdict: wireVerdicts[result.verdict] } : result;
    }),
  };
}
