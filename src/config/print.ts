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
    '# Daemon configuration',
    '',
    '<!-- `npm run gen` generates this page from src/config/schema.ts. -->',
    '',
    'Most daemons need only [`stores`](#stores) and [`roots`](#roots), as in the [example file](../../deploy/config.example.yaml).',
    '',
    '## Sources and syntax',
    '',
    'Each key is taken from the first source that sets it: a flag, an environment variable, the YAML file',
    '(`--config FILE` or `COMMITBRIDGE_CONFIG`), or the default. Sources are merged key by key, and a list counts as one key.',
    'Unknown keys are rejected, and so is a key without a value, unless another source sets it or it is the access list of a root.',
    '`commitbridge serve --print-config` prints each value and its source, with secrets masked.',
    'It omits defaults that depend on other keys or on the store.',
    '',
    '- Save configuration, credential and token files as UTF-8.',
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
    '## Top-level keys',
    '',
    renderKeys(allKeys, []),
  ];
  return lines.join('\n');
}

/** Lists the plain keys of a section, and then each of its subsections under a heading. */
function renderKeys(section: Key, path: Path): string {
  const entries: string[] = [];
  const subsections: string[] = [];
  for (const [name, key] of Object.entries(section.keys ?? {})) {
    const own = [...path, name];
    const { description = '', items, named } = key;
    const takes = key.takes ?? (items?.takes && `list of ${items.takes}`);
    if (takes !== undefined) {
      entries.push(`- **\`${dotted(own)}\`** (${takes}${defaultOf(key)}). ${description}`);
      continue;
    }
    subsections.push(`${path.length === 0 ? '##' : '###'} \`${dotted(own)}\``, '', description, '');
    if (items !== undefined) subsections.push(renderKeys(items, [...path, `${name}[]`]));
    else if (named !== undefined) subsections.push(renderKeys(named, [...own, 'NAME']));
    else subsections.push(renderKeys(key, own));
  }
  return [...entries, '', ...subsections].join('\n');
}

function defaultOf({ default: given, isOptional = false }: Key): string {
  if (given === undefined) return isOptional ? '' : '; required';
  const text = given.toString();
  return text === '' ? '' : `; default \`${text}\``;
}
