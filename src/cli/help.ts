import type { Command } from './command.js';
import { configFileOptions, type Options, optionsOf, renderConfigOptions, renderOptions } from './options.js';

const exitCodesText =
  'Exit codes: 0 ok, 1 failed, 2 usage or configuration, 3 expectation not met, 4 unreachable.';

export function overview(commands: readonly Command[]): string {
  const lines = commands.map((command) => `  ${usageOf(command)}\n      ${command.summary}`);
  return [
    'commitbridge: commits the output of Spark, Hadoop and other programs to object stores and disks.',
    '',
    'Commands:',
    ...lines,
    '',
    'ROOT is a bucket, a prefix or a directory, such as s3://my-bucket or ./lake. It replaces --config FILE.',
    'commitbridge COMMAND --help shows the options of a command. Results go to stdout, logs to stderr.',
    exitCodesText,
  ].join('\n');
}

/** Returns the command's options, plus `--config` and `--set` if the command loads the configuration. */
export function allOptions({ options, takesConfig }: Command): Options {
  return takesConfig ? { ...options, ...configFileOptions } : options;
}

/** Returns the help text of the command, or of its action if `words` contains an action's name. */
export function helpOf(command: Command, words: readonly string[] = []): string {
  const { actions = {}, takesConfig } = command;
  const action = words.find((word) => Object.hasOwn(actions, word));
  const parts = [
    `Usage: commitbridge ${usageOf(command, action)}`,
    '',
    (action === undefined ? undefined : actions[action]?.summary) ?? command.summary,
    '',
  ];
  if (action === undefined && command.actions !== undefined) {
    const rows = Object.entries(actions).map(([name, { summary }]) => `  ${name}\n      ${summary}`);
    parts.push(`commitbridge ${command.name} …`, ...rows, '');
  }
  parts.push('Options:', renderOptions(optionsOf(allOptions(command), action)), '');
  // Only `serve` lists every configuration key. Most keys are irrelevant to the other commands.
  if (command.name === 'serve') {
    parts.push(
      'Configuration (flags override environment variables, which override the file):',
      renderConfigOptions(),
      '',
    );
  } else if (takesConfig) {
    parts.push('Every configuration key is also an option. commitbridge serve --help lists them.', '');
  }
  parts.push(exitCodesText);
  return parts.join('\n');
}

function usageOf({ name, usage, actions }: Command, action?: string): string {
  const words =
    action === undefined ? usage : [action, actions?.[action]?.argument].filter(Boolean).join(' ');
  return `${name}${words === '' ? '' : ` ${words}`} [options]`;
}
