import { stringify } from 'yaml';
import { allKeys, dotted, type Key, type Path } from './keys.js';
import type { Effective } from './resolve.js';
import { envName } from './sources.js';

/** A line `key: value  # origin` for each key that has a value. Secrets are masked already. */
export function renderEffective(effective: readonly Effective[]): string {
  return effective
    .map(({ path, shown, origin }) => `${path}: ${flow(shown)}  # ${origin}`)
    .map((line) => `${line}\n`)
    .join('');
}

function flow(value: unknown): string {
  return stringify(value, { collectionStyle: 'flow', lineWidth: 0, flowCollectionPadding: false }).trim();
}

/** docs/configuration.md: every key, from the schema. */
export function renderConfigDocs(): string {
  const lines = [
    '# Configuration',
    '',
    'This page is generated from the schema in `src/config/schema.ts`.',
    '',
    'A key is taken from the first of these that has it: a flag, an environment variable, the YAML file',
    '(`--config FILE`, or `COMMITBRIDGE_CONFIG`), the default. They are merged key by key; a list is one key.',
    'Unknown keys are refused. `commitbridge serve --print-config` shows all that is set and the defaults of the fourth',
    'column, each with where it came from, and secrets masked; defaults that the last column names depend on other keys',
    'or on the store, and are not shown.',
    '',
    'Durations and sizes are written with a unit: `500ms`, `45s`, `15m`, `2h`, `7d`; `512KiB`, `8MiB`, `1GiB`.',
    'Words count in any letter case, and `yes` and `on` are true, `no` and `off` false.',
    'A text that YAML takes for a number or a map needs quotes, and a path with backslashes single ones.',
    'A secret `x` may be given as `xFile`, the path of a file that holds it. A relative path counts from the working',
    'directory of the process, not from the folder of the YAML file.',
    '',
    'Environment variables: lists take commas, `COMMITBRIDGE_ROOTS` takes YAML or JSON. In names of stores `_`',
    'stands for `-`. Flags: `--log-level debug` for `log.level`, and `--set KEY=VALUE` for any key.',
    'Where `COMMITBRIDGE_ENDPOINTS` is set, [the variables of clients](../clients/python/README.md#the-environment) are passed over.',
    '',
    '| key | environment variable | takes | default | meaning |',
    '|---|---|---|---|---|',
    ...docRows(allKeys, []),
    '',
  ];
  return lines.join('\n');
}

/** The rows of what lies below a key. */
function docRows(key: Key, path: Path): string[] {
  return Object.entries(key.keys ?? {}).flatMap(([name, child]) => {
    const own = [...path, name];
    const { description = '', items, named, takes } = child;
    if (items !== undefined) return [row(own, child), ...docRows(items, [...path, `${name}[]`])];
    if (takes !== undefined) return [row(own, child)];
    const head = `| **\`${dotted(own)}\`** | | | | ${escape(description)} |`;
    return [head, ...(named === undefined ? docRows(child, own) : docRows(named, [...own, 'NAME']))];
  });
}

function row(path: Path, { description = '', default: given, isOptional = false, ...key }: Key): string {
  const takes = key.takes ?? (key.items?.takes === undefined ? 'list' : `list of ${key.items.takes}`);
  const env = path.some((part) => String(part).endsWith('[]')) ? '' : `\`${envName(path)}\``;
  const text = given?.toString() ?? '';
  const otherwise = given === undefined && !isOptional ? 'required' : text === '' ? '' : `\`${text}\``;
  return `| \`${dotted(path)}\` | ${env} | ${escape(takes)} | ${otherwise} | ${escape(description)} |`;
}

function escape(text: string): string {
  return text.replaceAll('|', '\\|');
}
