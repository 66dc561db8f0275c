import {
  type ErrorCode,
  isAlias,
  isCollection,
  isNode,
  isPair,
  LineCounter,
  parseDocument,
  type YAMLError,
} from 'yaml';
import { backslashes } from './quotes.js';

/** Far above any real configuration. They stop deep nesting, and aliases of aliases that multiply. */
const limits = { depth: 32, values: 1_000_000 };
const tooDeep = `Lists and maps are nested more than ${limits.depth} levels deep. Check the brackets and the indentation.`;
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
    measure(document.contents, 0, new Map());
    return { value: document.toJS({ maxAliasCount: -1 }), contents: document.contents, lineAt };
  } catch (error) {
    if (error instanceof Invalid) report(lineAt(error.offset), error.message);
    else
      report(
        1,
        error instanceof RangeError
          ? tooDeep
          : 'The document cannot be expanded. Check that each << names a map.',
      );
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

type Size = typeof limits;

/** Returns the size that a node has once its aliases are expanded, without expanding them. @throws Invalid */
function measure(node: unknown, level: number, anchors: Map<string, Size>): Size {
  const size = { depth: 0, values: 1 };
  if (!isNode(node)) return size;
  const offset = node.range?.[0] ?? 0;
  if (level > limits.depth) throw new Invalid(offset, tooDeep);
  if (isAlias(node)) {
    const target = anchors.get(node.source);
    if (target !== undefined) return target;
    throw new Invalid(
      offset,
      `A value that begins with * is an alias, but no earlier value has that anchor. ${addQuotes}`,
    );
  }
  // An alias inside its own anchor must not find an earlier anchor of that name.
  if (node.anchor !== undefined) anchors.delete(node.anchor);
  const items = isCollection(node) ? node.items : [];
  for (const child of items.flatMap((item) => (isPair(item) ? [item.key, item.value] : [item]))) {
    const { depth, values } = measure(child, level + 1, anchors);
    size.depth = Math.max(size.depth, depth + 1);
    size.values += values;
  }
  if (size.depth > limits.depth) throw new Invalid(offset, tooDeep);
  if (size.values > limits.values)
    throw new Invalid(
      offset,
      `Its aliases expand to more than ${limits.values} values. Use fewer aliases of aliases.`,
    );
  if (node.anchor !== undefined) anchors.set(node.anchor, size);
  return size;
}
