import { stringify } from 'yaml';
import { allKeys, dotted, type Key, type Path } from './keys.js';
import type { Effective } from './resolve.js';

/** Renders one line `key: value  # origin` for each key that has a value. Secrets are already masked. */
export function renderEffective(effective: readonly Effective[]): string {
  return effective
    .map(({ path, shown, origin }) => `${path}: ${flow(shown)}  # ${origin}`)
    .map((line) => `${line}\n`)
    .join('');
}

function flow(value: unknown): string {
  return stringify(value, { collectionStyle: 'flow', lineWidth: 0, flowCollectionPadding: false }).trim();
}

/** Renders docs/reference/configuration.md from the schema. */
export function renderConfigDocs(): string {
  const lines = [
    '# Configuration',
    '',
    'This page is generated from the schema in `src/config/schema.ts`.',
    '',
    '## The keys that most people need',
    '',
    '| keys | purpose |',
    '|---|---|',
    '| `roots[].uri`, `roots[].store` | where jobs may write |',
    '| `roots[].staging` | where [job state](staging.md) is kept |',
    '| `stores.NAME.type`, `.region`, `.endpoint` | which store to use |',
    '| `stores.NAME.credentials` | needed only if the environment has none |',
    '| `listen`, `tls`, `auth.tokensFile` | who can call the daemon |',
    '| `admin.listen` | metrics and health checks |',
    '',
    '## Sources and syntax',
    '',
    'Each key is taken from the first source that sets it: a flag, an environment variable, the YAML file',
    '(`--config FILE` or `COMMITBRIDGE_CONFIG`), or the default. Sources are merged key by key, and a list counts as one key.',
    'Unknown keys are rejected. `commitbridge serve --print-config` prints each value and its source, with secrets masked.',
    'It omits defaults that depend on other keys or on the store; the last column below describes those.',
    '',
    '- Durations and sizes need a unit: `500ms`, `45s`, `15m`, `2h`, `7d`; `512KiB`, `8MiB`, `1GiB`.',
    '- Choices such as log levels are case-insensitive. `yes` and `on` mean true, and `no` and `off` mean false.',
    '- Quote a string that YAML would read as a number or a map. Put a path with backslashes in single quotes.',
    '- Anchors, aliases and `<<` work. A line break at the end of a value is dropped.',
    '- A URL or URI that contains credentials is rejected, and the error does not show it.',
    '- To read a secret `x` from a file, set `xFile` to the path of that file.',
    '- Relative paths are resolved against the working directory of the process, not the directory of the YAML file.',
    '- Environment variables are named after their keys: `stores.main.pathStyle` is `COMMITBRIDGE_STORES_MAIN_PATH_STYLE`.',
    '- In environment variables, separate list items with commas, and write `-` in a store name as `_`. `COMMITBRIDGE_ROOTS` takes YAML or JSON.',
    '- Flags are named after their keys, such as `--log-level debug` for `log.level`. `--set KEY=VALUE` sets any key.',
    '- The variables that Kubernetes sets for a Service named `commitbridge` or `commitbridge-…` are ignored.',
    '- If `COMMITBRIDGE_ENDPOINTS` is set, the daemon ignores [the variables that configure clients](../../clients/python/README.md#the-environment).',
    '',
    '## All keys',
    '',
    '| key | type | default | description |',
    '|---|---|---|---|',
    ...docRows(allKeys, []),
    '',
  ];
  return lines.join('\n');
}

/** Returns the table rows for all keys below `key`. */
function docRows(key: Key, path: Path): string[] {
  return Object.entries(key.keys ?? {}).flatMap(([name, child]) => {
    const own = [...path, name];
    const { description = '', items, named, takes } = child;
    if (items !== undefined) return [row(own, child), ...docRows(items, [...path, `${name}[]`])];
    if (takes !== undefined) return [row(own, child)];
    const head = `| **\`${dotted(own)}\`** | | | ${escape(description)} |`;
    return [head, ...(named === undefined ? docRows(child, own) : docRows(named, [...own, 'NAME']))];
  });
}

function row(path: Path, { description = '', default: given, isOptional = false, ...key }: Key): string {
  const takes = key.takes ?? (key.items?.takes === undefined ? 'list' : `list of ${key.items.takes}`);
  const text = given?.toString() ?? '';
  const otherwise = given === undefined && !isOptional ? 'required' : text === '' ? '' : `\`${text}\``;
  return `| \`${dotted(path)}\` | ${escape(takes)} | ${otherwise} | ${escape(description)} |`;
}

function escape(text: string): string {
  return text.replaceAll('|', '\\|');
}
