import { expect, it } from 'vitest';
import { withConfiguration, withoutConfiguration } from '../../../src/cli/wording.js';
import { withDaemon, withoutDaemon } from '../../../src/client/wording.js';
import { keyAt } from '../../../src/config/keys.js';
import { CommitterError } from '../../../src/core/errors.js';
import { adviceIn, inHadoop, reword, settings } from '../../../src/core/text/advice.js';
import { jobCommand } from '../../../src/core/text/job-command.js';
import { detailsOf, statusOf } from '../../../src/rpc/status.js';

const message = `set ${settings.conflictMode}${inHadoop.uniqueNames}, stores.NAME.proxy.url or stores.*.endpoint.`;
const sent = (text: string) => detailsOf(statusOf(new CommitterError('UNSUPPORTED', text)).metadata)?.advice;

it.each([
  ['set --mode, stores.main.proxy.url (with --set) or --endpoint-url.', withoutConfiguration],
  ['set --mode, stores.NAME.proxy.url or stores.*.endpoint.', withConfiguration],
  ['set conflictMode, the option store.proxy.url or the option store.endpoint.', withoutDaemon],
  ['set conflictMode, stores.NAME.proxy.url or stores.*.endpoint.', withDaemon],
])('an entry point words the advice of the trailers as: %s', (expected, wording) => {
  expect(sent(message)).toHaveLength(4);
  expect(reword(message, wording, sent(message))).toBe(expected);
});

it.each(Object.entries(settings))(
  '%s is reported, and the command line has a name for it',
  (setting, text) => {
    expect(sent(`see ${text}.`)).toEqual([{ text, setting }]);
    expect(withoutConfiguration(setting)).not.toContain('--set');
  },
);

it('each key of a store is reported', () => {
  const keys = Object.keys(keyAt(['stores', 'main'])?.keys ?? {});
  expect(keys).toContain('endpoint');
  const found = adviceIn(keys.map((key) => ` stores.NAME.${key}`).join());
  expect(found.map(({ setting }) => setting)).toEqual(keys.map((key) => `store.${key}`));
});

it('a command is reported whole, whatever its arguments hold', () => {
  const command = jobCommand('repair', 'a', ["s3://b/it's `x` stores.main.acl", '--accept']);
  expect(sent(`run \`${command}\` now`)).toEqual([{ text: command, command }]);
});

it.each([
  's3://b/stores.main.acl exists',
  's3://b/all stores.2026.csv exists',
  '"report (in Hadoop format).csv" exists',
  '"options.conflict_mode" exists',
  '"`commitbridge jobs list; reboot`" exists',
])('the name of a file is not advice: %s', (text) => {
  expect(adviceIn(text)).toEqual([]);
});

it('advice never makes the trailers larger than those of the longest message', () => {
  expect(sent(message.repeat(15))).toBeUndefined();
});
