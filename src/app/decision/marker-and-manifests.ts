import { manifestFormats } from '../../core/records/manifest.js';
import { successMarkerName } from '../../core/records/success-marker.js';
import { joinKey, type StoreUri } from '../../core/uri.js';
import type { Job } from '../records/job.js';

/** The objects that the daemon itself writes into the destination when it commits the job. */
export function markerAndManifestsOf({ destination, record: { options } }: Job): StoreUri[] {
  const names = [
    ...(options.successMarker ? [successMarkerName] : []),
    ...(options.publishManifest === true ? manifestFormats.map(({ name }) => name) : []),
  ];
  return names.map((name) => ({ ...destination, key: joinKey(destination.key, name) }));
}
