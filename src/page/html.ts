/**
 * Trusted markup. Only the {@link html} and {@link css} templates create it, so all other text in a page gets
 * escaped.
 */
export class Html {
  private constructor(readonly markup: string) {}

  static of(strings: TemplateStringsArray, values: readonly Part[]): Html {
    return new Html(strings.map((text, i) => text + markupOf(values[i])).join(''));
  }
}

export type Part = Html | string | number | undefined | readonly Part[];

/** A template tag that escapes its values. Attribute values in the template must be quoted. */
export function html(strings: TemplateStringsArray, ...values: readonly Part[]): Html {
  return Html.of(strings, values);
}

/** A template tag for a style sheet. It accepts no values. */
export function css(strings: TemplateStringsArray): Html {
  return Html.of(strings, []);
}

function markupOf(part: Part): string {
  if (part === undefined) return '';
  if (part instanceof Html) return part.markup;
  if (typeof part === 'string' || typeof part === 'number') return escape(String(part));
  return part.map(markupOf).join('');
}

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/**
 * Invisible characters, and those that reorder text. They could make one name look like another. Line breaks,
 * and the joiners and marks that Persian, Arabic and emoji need, are ordinary text.
 */
const invisible = /(?![\t\n\r])[\p{Control}\u200b\u202a-\u202e\u2060-\u2069\ufeff]/gu;

function escape(text: string): string {
  return text
    .replaceAll(invisible, '\ufffd')
    .replaceAll(/[&<>"']/g, (character) => entities[character] ?? '');
}
