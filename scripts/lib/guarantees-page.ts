import { guarantees, weaknesses, type Guarantee } from '../../src/core/guarantees.js';

const introduction = `# Guarantees

<!-- Generated from src/core/guarantees.ts by \`npm run gen\`. -->

\`commitbridge check\` ends each root that passes with one line per guarantee. The line says \`holds\`, \`weaker\` with
[the cause](#what-weakens-a-guarantee), or \`unknown\` with what \`check\` could not test. These lines never change the exit code. With
\`--json\`, the causes are in the lists \`weakenedBy\` and \`notTested\`. \`check\` cannot test the assumptions.

All guarantees assume the following:

- The store's reads and listings show every acknowledged write, and the staging root has an atomic conditional PUT.
- A store applies a signed request within 15 s of accepting it.
- Only Commitbridge changes the staging root. If that is on a disk, all daemons and commands see the same directory.`;

/** Renders docs/reference/guarantees.md. */
export function renderGuarantees(): string {
  const rows = Object.entries(weaknesses).map(([name, { cause, effect }]) => {
    const ids = guarantees.filter(({ weakenedBy }) => weakenedBy.some((each) => each === name));
    return `| ${shown(cause)} | ${ids.map(({ id }) => id).join(', ')} | ${effect} |`;
  });
  const table = ['| Cause | Weakens | What can happen |', '|---|---|---|', ...rows].join('\n');
  const stores = `[Stores](stores.md#features) lists which conditional requests each store has. The causes that weaken G4 put data at risk only
if two writers use the same file name. Spark SQL gives each file a new name. In other jobs, put a unique ID in each name.`;
  return `${[introduction, ...guarantees.map(sectionOf), '## What weakens a guarantee', stores, table].join('\n\n')}\n`;
}

function sectionOf({ id, title, promise, assumptions }: Guarantee): string {
  return [
    `## ${id}. ${title}`,
    promise,
    'This assumes the following:',
    assumptions.map((text) => `- ${text}`).join('\n'),
  ].join('\n\n');
}

/** A setting is shown as code. */
function shown(cause: string): string {
  return cause.includes(': ') ? `\`${cause}\`` : cause;
}
