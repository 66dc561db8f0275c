import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';

const root = new URL('../../..', import.meta.url).pathname;
const skipped = new Set(['node_modules', 'target', 'dist', 'generated', 'golden']);
const self = 'test/unit/docs/links.test.ts';

function filesBelow(folder: string): string[] {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory())
      return skipped.has(entry.name) || entry.name.startsWith('.') ? [] : filesBelow(path);
    return entry.isFile() ? [path] : [];
  });
}

const files = filesBelow('');
const pages = files.filter((file) => file.endsWith('.md'));
const sources = files.filter((file) =>
  /\.(ts|js|mjs|java|scala|proto|go|py|xml|ya?ml|sh|service)$/.test(file),
);
const textOf = (file: string): string => readFileSync(join(root, file), 'utf8');

/** The anchors that GitHub gives to the headings of a page. */
function anchorsOf(markdown: string): Set<string> {
  const seen = new Map<string, number>();
  const anchors = new Set<string>();
  for (const [, heading = ''] of markdown.replaceAll(/^```.*?^```/gms, '').matchAll(/^#+ +(.+)$/gm)) {
    const words = heading.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1').toLowerCase();
    const slug = words.replaceAll(/[^\p{L}\p{N}\s_-]/gu, '').replaceAll(' ', '-');
    const count = seen.get(slug) ?? 0;
    seen.set(slug, count + 1);
    anchors.add(count === 0 ? slug : `${slug}-${count}`);
  }
  return anchors;
}

function isThere(path: string, anchor = ''): boolean {
  if (!existsSync(join(root, path))) return false;
  return anchor === '' || anchorsOf(textOf(path)).has(anchor);
}

/** Returns the page's broken relative links, and the repository paths in backticks that do not exist. */
function deadLinks(page: string, markdown: string): string[] {
  const dead: string[] = [];
  for (const [, target = ''] of markdown.matchAll(/\]\(([^)\s]+)\)/g)) {
    if (/^[a-z]+:/.test(target)) continue;
    const [path = '', anchor] = target.split('#');
    if (!isThere(path === '' ? page : join(dirname(page), path), anchor)) dead.push(target);
  }
  for (const [, path = ''] of markdown.matchAll(
    /`((?:src|test|bench|proto|scripts|deploy|java-shim)\/[\w./-]+)`/g,
  ))
    if (!path.includes('/target/') && !existsSync(join(root, path))) dead.push(path);
  return dead;
}

/** Returns broken references of the forms `docs/reference/oss.md#spark`, `docs/reference/oss.md, "Spark"` and `docs/decisions/0005`. */
function deadMentions(source: string): string[] {
  const dead: string[] = [];
  for (const [mention, page = '', anchor, heading] of source.matchAll(
    /\b(docs\/(?:tasks\/|reference\/|internals\/)?[\w-]+\.md)(?:#([\w-]+)|, "([^"]+)")?/g,
  ))
    if (!isThere(page, anchor ?? [...anchorsOf(`# ${heading ?? ''}`)][0])) dead.push(mention);
  for (const [mention, number = ''] of source.matchAll(/\bdecisions\/(\d{4})/g))
    if (!pages.some((page) => page.startsWith(`docs/decisions/${number}-`))) dead.push(mention);
  return dead;
}

describe('links to docs and repository files', () => {
  it.each(pages)('links to docs and repository files resolve in %s', (page) => {
    const markdown = textOf(page);
    expect([...deadLinks(page, markdown), ...deadMentions(markdown)]).toEqual([]);
  });

  it('every docs page that a source file mentions exists', () => {
    const dead = sources
      .filter((file) => file !== self && !/released-values|versions\.test/.test(file))
      .flatMap((file) => deadMentions(textOf(file)).map((mention) => `${file}: ${mention}`));
    expect(dead).toEqual([]);
  });

  it('the link checker reports a link to a file or heading that does not exist', () => {
    const page = 'docs/reference/oss.md';
    expect(
      deadLinks(
        page,
        '[a](oss.md#spark) [b](#spark) [c](../../README.md) `src/core` [d](https://x.example/y)',
      ),
    ).toEqual([]);
    expect(deadLinks(page, '[a](none.md) [b](#none) `src/none`')).toEqual(['none.md', '#none', 'src/none']);
    expect(deadMentions('docs/reference/oss.md, "Spark"; docs/reference/oss.md#spark')).toEqual([]);
    expect(
      deadMentions('docs/none.md, docs/reference/oss.md, "None"; docs/reference/oss.md#none; decisions/0001'),
    ).toHaveLength(4);
  });
});
