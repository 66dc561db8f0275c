/** What a reader does with a code block of the manual. */
export type Step =
  | { do: 'build' | 'configure' | 'paste'; text: string }
  | { do: 'save'; text: string; file: string }
  | { do: 'run'; text: string; output: string };

export const uuid = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/;

/** Consecutive blocks for the `pyspark` shell become one step, because they share a session. */
export function stepsOf(markdown: string): Step[] {
  const steps: Step[] = [];
  for (const [, language = '', text = ''] of markdown.matchAll(/^ *```(\w*)\n(.*?)```/gms)) {
    for (const step of stepsOfBlock(language, text)) {
      const last = steps.at(-1);
      if (step.do === 'paste' && last?.do === 'paste') last.text += step.text;
      else steps.push(step);
    }
  }
  return steps;
}

function stepsOfBlock(language: string, text: string): Step[] {
  const file = /^# (\w+\.(?:py|properties))\n/.exec(text)?.[1];
  if (file !== undefined) return [{ do: 'save', text, file }];
  switch (language) {
    case 'sh':
      return [{ do: 'build', text }];
    case 'properties':
      return [{ do: 'configure', text }];
    case 'python':
      return [{ do: 'paste', text }];
    case 'console':
      return Array.from(text.matchAll(/^\$ (.*)\n((?:[^$].*\n)*)/gm), ([, command = '', output = '']) => ({
        do: 'run',
        text: command,
        output,
      }));
    default:
      throw new Error(`The test cannot run a code block in the language '${language}':\n${text}`);
  }
}

/** Matches the output that a page shows. Tokens, ages, sizes, times, the user and column widths may differ. `…` is any text. */
export function outputPattern(shown: string): RegExp {
  const pattern = shown
    .replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')
    .replace(uuid, uuid.source)
    .replace(' 0m ', ' \\d+m ')
    .replaceAll(/(bytes|_ms)=\d+/g, '$1=\\d+')
    .replace('(ada', '(.+')
    .replaceAll(/ +/g, ' +')
    .replaceAll(/^…\n/gm, '(?:.*\n)*')
    .replaceAll('…', '.*');
  return new RegExp(`^${pattern}$`);
}
