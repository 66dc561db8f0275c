import { readFileSync } from 'node:fs';
import type { Statement } from '../../support/aws-rules/index.js';
import { bucket } from '../../support/memory-daemon/index.js';

/** The policy that docs/reference/permissions.md offers, for the bucket of these tests. */
export function documentedPolicy(): readonly Statement[] {
  const [, json = ''] = /```json\n(\{\s*"Version": "2012-10-17".*?)```/s.exec(
    readFileSync('docs/reference/permissions.md', 'utf8'),
  )!;
  return (JSON.parse(json.replaceAll('my-bucket', bucket)) as { Statement: readonly Statement[] }).Statement;
}
