import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { advice } from '../../../src/page/advice.js';
import { renderPage } from '../../../src/page/render.js';
import { hour, job, nowMs, viewWith } from './view-scene.js';

const markup = `"><img src=x onerror=alert(1)><script>alert(2)</script>'&amp;`;

/** Returns each distinct combination of an element name and its attribute names in a page. */
function tagsOf(page: string): Set<string> {
  return new Set(
    Array.from(page.matchAll(/<([a-z]\w*)([^>]*)>/g), ([, name, attributes = '']) =>
      [name, ...Array.from(attributes.matchAll(/([\w-]+)="[^"]*"/g), ([, attribute]) => attribute)].join(' '),
    ),
  );
}

describe('the status page', () => {
  it('the status page shows how many files a job added, replaced and deleted', () => {
    const view = viewWith([job('a', 'done', { files: 3, added: 2, replaced: 1, deleted: 37 })]);
    const text = renderPage(view, false).replaceAll(/(?:<[^>]*>|\s)+/g, ' ');
    expect(text).toContain('Files 3 Added 2 Replaced 1 Deleted 37');
  });

  it('the status page escapes HTML in names, so that they cannot inject elements or attributes', () => {
    const sceneOf = (text: string) =>
      renderPage(
        viewWith(
          [
            job('a', 'aborted', { destination: `s3a://${text}/t`, description: text, reason: text }),
            job('b', 'unreadable', { description: text }),
          ],
          {
            errors: [{ message: text, about: text, why: text, job: text, times: 2, atMs: nowMs }],
            commandOptions: ['--config', `/etc/${text}`],
            roots: [
              {
                name: text,
                listedAtMs: nowMs,
                jobs: [job('c', 'aborted', { reason: text })],
                unread: 2,
                problem: text,
              },
            ],
          },
        ),
        false,
      );
    const page = sceneOf(markup);
    expect(tagsOf(page)).toEqual(tagsOf(sceneOf('plain')));
    expect(page).not.toContain('<script');
    expect(page).not.toContain('<img');
    expect(page).toContain('&quot;&gt;&lt;img src=x onerror=alert(1)&gt;');
    expect(page).toContain('&amp;amp;');
  });

  it('the status page replaces invisible and bidirectional control characters', () => {
    const page = renderPage(
      viewWith([job('a', 'done', { destination: 's3a://lake/x\u202egnp.\u0007' })]),
      false,
    );
    expect(page).toContain('s3a://lake/x\ufffdgnp.\ufffd');
  });

  it('the status page lists stuck jobs first and failed jobs next, with shell-quoted commands', () => {
    const jobs = [
      job('fine', 'done', { files: 1_234, bytes: 5 * 1024 ** 3, tasks: 12 }),
      job('broken', 'aborted', { reason: 'stage 3 failed' }),
      job('lost', 'undecided', { lastSignMs: nowMs - 3 * hour }),
      job('busy', 'undecided', { taskRecords: 7 }),
    ];
    const page = renderPage(
      viewWith(jobs, { hasOwnRoots: true, commandOptions: ['--config', "/etc/the daemon's.yaml"] }),
      false,
    );
    const places = ['lost', 'broken', 'busy', 'fine'].map((token) => page.indexOf(`<code>${token}</code>`));
    expect(places).toEqual(places.toSorted((a, b) => a - b));
    expect(places[0]).toBeGreaterThan(0);
    expect(page).toContain('<title>1 stuck – Commitbridge</title>');
    expect(page).toContain(
      'commitbridge jobs abort lost --config &#39;/etc/the daemon&#39;\\&#39;&#39;s.yaml&#39;',
    );
    for (const text of ['1,234', '5.0 GiB', '>12<', '>7<']) expect(page).toContain(text);
  });

  it('the status page lists a commit first and calls it stalled if it has not advanced for ten seconds', () => {
    const advanced = (agoMs: number) => ({
      committingSinceMs: nowMs - 30_000,
      progress: { description: 'publishing files, 36 of 60', atMs: nowMs - agoMs },
    });
    const jobs = [
      job('broken', 'aborted'),
      job('busy', 'publishing', advanced(9_000)),
      job('slow', 'publishing', { ...advanced(10_000), lastSignMs: nowMs - 1_000 }),
    ];
    const page = renderPage(viewWith(jobs), false).replaceAll(/<\/?(?:bdi|a)\b[^>]*>/g, '');
    expect(Array.from(page.matchAll(/<h3>(.*?)<\/h3>/gs), ([, title]) => title)).toEqual([
      'Stalled commit: s3a://lake/slow',
      's3a://lake/busy',
      's3a://lake/broken',
    ]);
  });

  it('the status page shows at most fifty jobs per category, plus the command that lists the rest', () => {
    const jobs = Array.from({ length: 1_000 }, (_, i) => job(`job-${i}`, 'undecided'));
    const page = renderPage(viewWith(jobs), false);
    expect(page.match(/class="card"/g)).toHaveLength(50);
    expect(page).toContain('950 more: <code>commitbridge jobs list s3://lake --state undecided</code>');
  });

  it('the status page of a daemon without a configuration file names the destination and the endpoint in its commands', () => {
    const commandOptions = ['--endpoint-url', 'http://127.0.0.1:9000'];
    const [stuck] = viewWith([job('a', 'published', { lastSignMs: 0 })], { commandOptions }).jobs;
    expect(stuck?.jobs[0]?.next.at(-1)?.command).toBe(
      'commitbridge jobs repair a s3a://lake/a --endpoint-url http://127.0.0.1:9000',
    );
  });

  it('the status page shows a job’s last error, and lists partly published jobs before jobs with no commit decision', () => {
    const silent = { lastSignMs: nowMs - 2 * hour };
    const jobs = [job('a', 'undecided', silent), job('b', 'publishing', { lastSignMs: nowMs - 3 * hour })];
    const errors = ['503 SlowDown', 'older'].map((why) => ({
      message: 'rpc failed',
      why,
      job: 'x,b',
      times: 1,
      atMs: nowMs,
    }));
    const [stuck] = viewWith(jobs, { errors }).jobs;
    expect(stuck?.jobs).toMatchObject([{ token: 'b', lastError: '503 SlowDown' }, { token: 'a' }]);
    expect(stuck?.jobs[1]).not.toHaveProperty('lastError');
  });

  it.each([
    ['equals', 'two tasks wrote one key', 'two tasks wrote one key'],
    ['extends', 'two tasks wrote one key', 'job a was aborted: two tasks wrote one key'],
    ['is part of', 'Stage 3 failed: two tasks wrote one key', 'two tasks wrote one key'],
  ])(
    'the status page shows a job’s failure cause only once if the last error %s the abort reason',
    (_, reason, why) => {
      const errors = [{ message: 'rpc refused', why, job: 'a', times: 1, atMs: nowMs }];
      const page = renderPage(viewWith([job('a', 'aborted', { reason })], { errors }), false);
      const card = page.slice(page.indexOf('<section id="failed"'), page.indexOf('<section id="errors"'));
      expect(card.match(/two tasks wrote one key/g)).toHaveLength(1);
      for (const text of [reason, why]) expect(card).toContain(text);
    },
  );

  it('the status page shows both the abort reason and the last error of a job if they differ', () => {
    const errors = [{ message: 'rpc refused', why: '503 SlowDown', job: 'a', times: 1, atMs: nowMs }];
    const [, failed] = viewWith([job('a', 'aborted', { reason: 'FAILED' })], { errors }).jobs;
    expect(failed?.jobs).toMatchObject([{ why: 'FAILED', lastError: '503 SlowDown' }]);
  });

  it('the status page suggests `jobs show` for an error only if the job exists', () => {
    const errors = [{ message: 'rpc refused', why: '', job: 'never-set-up,a', times: 1, atMs: nowMs }];
    expect(viewWith([job('a', 'undecided')], { errors }).errors).toMatchObject([
      { next: [{ command: 'commitbridge jobs show a s3a://lake/a' }] },
    ]);
  });

  it('the status page auto-refreshes only if the user asks for it', () => {
    expect(renderPage(viewWith([]), true)).toContain('content="30; url=/?refresh=30"');
    expect(renderPage(viewWith([]), false)).not.toContain('http-equiv');
  });

  it('the status page shows job counts as unknown and reloads itself while the first job scan is running', () => {
    const roots = [{ name: 'a/st', listedAtMs: undefined, jobs: [], unread: 0 }];
    const page = renderPage(viewWith([], { roots, readingSinceMs: nowMs - 2_000 }), false);
    expect(page).toContain('<b>?</b> stuck');
    expect(page).toContain('None found so far.');
    expect(page).not.toContain('No job is stuck.');
    expect(page).not.toContain('The data below');
    expect(page).toContain('content="3; url=/"');
  });

  it('the status page warns about a shutdown, a slow job scan, an unreachable store and jobs not yet read', () => {
    const { problems } = viewWith([], {
      isServing: false,
      readingSinceMs: nowMs - 12_000,
      roots: [
        { name: 'a/st', listedAtMs: nowMs - hour, jobs: [], unread: 0, problem: 'the store does not answer' },
        { name: 'b/st', listedAtMs: nowMs, jobs: [], unread: 3 },
      ],
    });
    expect(problems).toEqual([
      'The daemon is shutting down and accepts no new calls.',
      'Still reading the staging roots after 12 s. The data below is from 2026-01-02T02:04:05.000Z.',
      'The job list was last updated at 2026-01-02T02:04:05.000Z: the store does not answer',
      '3 jobs in b/st have not been read yet. Refresh the page to read more.',
    ]);
  });
});

it('every troubleshooting hint on the status page belongs to a log message that exists in the source code', () => {
  const sources = readdirSync('src/', { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts') && !file.startsWith('page/'))
    .map((file) => readFileSync(`src/${file}`, 'utf8'))
    .join('\n');
  expect(Object.keys(advice).filter((message) => !sources.includes(`'${message}'`))).toEqual([]);
});
