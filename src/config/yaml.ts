import {
  type Document,
  type ErrorCode,
  isAlias,
  LineCounter,
  parseDocument,
  visit,
  type YAMLError,
} from 'yaml';
import { backslashes } from './quotes.js';

/** Far above any real configuration. They stop deep nesting, and aliases of aliases that multiply. */
const limits = { depth: 32, aliases: 10_000 };
const tooDeep = `Lists and maps are nested more than ${limits.depth} levels deep. Check the brackets and the indentation.`;
const cannotExpand = `The document cannot be expanded. Check that each << names a map, and that no anchor is repeated more than ${limits.aliases} times.`;
const addQuotes = 'Put a value that has special characters in single quotes.';

/** The parser's other messages may quote the source, and so a secret. */
const safeMessages: ReadonlySet<ErrorCode> = new Set([
  'BAD_INDENT',
  'BLOCK_AS_IMPLICIT_KEY',
  'BLOCK_IN_FLOW',
  'DUPLICATE_KEY',
  'MISSING_CHAR',
  'MULTILINE_IMPLICIT_KEY',
  'TAB_AS_INDENT',
]);
const ownMessages: Partial<Record<ErrorCode, string>> = {
  BAD_DQ_ESCAPE: `Invalid escape sequence. ${backslashes}`,
  MULTIPLE_DOCS: 'A second document begins here. Remove the separator.',
  RESOURCE_EXHAUSTION: tooDeep,
};

export interface Yaml {
  readonly value: unknown;
  /** The syntax tree, which has the position of each key. */
  readonly contents: unknown;
  lineAt(offset: number): number;
}

/** Parses YAML, or reports why it is invalid. No report includes any of the text. */
export function parseYaml(text: string, report: (line: number, why: string) => void): Yaml | undefined {
  const lines = new LineCounter();
  const lineAt = (offset: number): number => lines.linePos(offset).line;
  try {
    // The parser would print its warnings, which quote the source.
    const document = parseDocument(text, {
      lineCounter: lines,
      merge: true,
      prettyErrors: false,
      logLevel: 'error',
    });
    // Later errors are mostly consequences of the first.
    const [error] = document.errors;
    if (error !== undefined) throw new Invalid(error.pos[0], describe(error));
    checkNodes(document);
    return { value: document.toJS({ maxAliasCount: limits.aliases }), contents: document.contents, lineAt };
  } catch (error) {
    if (error instanceof Invalid) report(lineAt(error.offset), error.message);
    else if (error instanceof RangeError) report(1, tooDeep);
    else report(1, cannotExpand);
    return undefined;
  }
}

class Invalid extends Error {
  constructor(
    readonly offset: number,
    why: string,
  ) {
    super(why);
  }
}

function describe({ code, message }: YAMLError): string {
  return (
    ownMessages[code] ?? (safeMessages.has(code) ? `${message}.` : `Unexpected characters. ${addQuotes}`)
  );
}

/** @throws Invalid */
function checkNodes(document: Document): void {
  const anchors = new Map<string, unknown>();
  visit(document, {
    Node(_key, node, path) {
      const offset = node.range?.[0] ?? 0;
      if (path.filter((parent) => 'items' in parent).length > limits.depth)
        throw new Invalid(offset, tooDeep);
      if (node.anchor !== undefined) anchors.set(node.anchor, node);
      // The parser's own error would quote the value, and it accepts an alias inside its anchor.
      if (
        isAlias(node) &&
        (!anchors.has(node.source) || path.some((parent) => parent === anchors.get(node.source)))
      )
        throw new Invalid(
          offset,
          `A value that begins with * is an alias, but no earlier value has that anchor. ${addQuotes}`,
        );
    },
  });
}
