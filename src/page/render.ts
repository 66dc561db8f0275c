import { shownState } from '../app/operator/job-summary.js';
import { showDirectories } from '../core/history/changes.js';
import { withoutPartitions } from '../core/history/layout.js';
import { showShortAge, showSize } from '../core/text/amounts.js';
import type { HistoryView } from './history.js';
import { type Html, html } from './html.js';
import type { JobCategory } from './job-category.js';
import { style } from './style.js';
import type { ErrorView, Group, JobCard, NextStep, PageView } from './view.js';

interface Words {
  readonly title: string;
  readonly none: string;
}

const words: Readonly<Record<JobCategory, Words>> = {
  stuck: {
    title: 'Stuck',
    none: 'No job is stuck',
  },
  failed: { title: 'Recently failed', none: 'No job has failed' },
  committing: { title: 'Committing', none: 'No job is being committed' },
  running: { title: 'Running', none: 'No job is running' },
  done: { title: 'Recently done', none: 'No job has finished' },
};

const tableLabels = { damaged: 'Damaged table: ', blocked: 'Blocked table: ' } as const;

export const refreshSeconds = 30;
/** The page reloads after this many seconds while a scan of the stores is still in progress. */
const soonSeconds = 3;

/** Keep this on one line: the content security policy has a hash of the exact text between the tags. */
// prettier-ignore
const styleElement = html`<style>${style}</style>`;

/** Renders the whole page on the server, so that it needs no JavaScript. */
export function renderPage(view: PageView, isRefreshing: boolean): string {
  const parts = partsOf(view);
  // An empty section must not push a job down the page. The links keep their places.
  const sections = parts.toSorted((a, b) => Number(a.isEmpty) - Number(b.isEmpty));
  const stuckCount = view.jobs.find(({ standing }) => standing === 'stuck')?.count ?? 0;
  const isHealthy = stuckCount === 0 && view.problems.length === 0;
  const seconds = view.isReading ? soonSeconds : isRefreshing ? refreshSeconds : undefined;
  const table = view.history?.table;
  // A browser only scrolls if the URL to refresh has a fragment, so the page names its URL without one.
  const refresh = html`<meta
    http-equiv="refresh"
    content="${seconds}; url=${pathOf(table, isRefreshing)}"
  />`;
  const page = html`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        ${seconds === undefined ? undefined : refresh}
        <title>${stuckCount > 0 ? `${stuckCount} stuck – ` : ''}Commitbridge</title>
        <link rel="icon" href="${iconOf(isHealthy)}" />
        ${styleElement}
      </head>
      <body>
        <header>
          <h1>Commitbridge</h1>
          <p>Version ${view.version}, as of ${timeOf(view.jobsAt)}</p>
          <p>
            ${
              isRefreshing
                ? html`Refreshes every ${refreshSeconds} s: <a href="${pathOf(table, false)}">stop</a>`
                : html`<a href="${pathOf(table, false)}">Refresh</a>, or
                    <a href="${pathOf(table, true)}">every ${refreshSeconds} s</a>`
            }
          </p>
        </header>
        <nav aria-label="Sections">
          <ul>
            ${parts.map(({ link }) => link)}
          </ul>
        </nav>
        ${tableForm(view)}
        <main>
          ${problems(view.problems)} ${view.history && historySection(view.history, view.at)}
          ${sections.map(({ section }) => section)}
        </main>
      </body>
    </html> `;
  return page.markup;
}

function pathOf(table: string | undefined, isRefreshing: boolean): string {
  const query = new URLSearchParams({
    ...(table !== undefined && { table }),
    ...(isRefreshing && { refresh: String(refreshSeconds) }),
  });
  return query.size === 0 ? '/' : `/?${query.toString()}`;
}

function tableForm({ history, tables }: PageView): Html {
  return html`<form action="/" role="search">
    <label for="table">History of a table</label>
    <input id="table" name="table" list="tables" value="${history?.table}" placeholder="s3://bucket/table" />
    <datalist id="tables">${tables.map((table) => html`<option value="${table}"></option>`)}</datalist>
    <button>Show</button>
  </form>`;
}

function historySection({ table, jobs, problems: unread, more }: HistoryView, at: string): Html {
  return html`<section id="history" class="done" aria-labelledby="history-title">
    <h2 id="history-title"><b>History</b> of <bdi>${table}</bdi></h2>
    <p class="quiet">
      It covers 30 days, and lacks the writes of other programs and the jobs of older daemons.
    </p>
    ${problems(unread)}
    ${jobs.length + unread.length === 0 ? html`<p>No job has changed this table in that time.</p>` : undefined}
    <ul>
      ${jobs.map((job) => pastCardOf(job, at))}
    </ul>
    ${more && html`<p class="quiet">Older jobs: <code>${more}</code></p>`}
  </section>`;
}

function pastCardOf(job: HistoryView['jobs'][number], at: string): Html {
  const named = (name: string, uris: readonly string[]): Html | undefined =>
    uris.length === 0 ? undefined : detail(name, showDirectories(uris, job.destination, 10));
  return html`<li class="card ${job.result === 'committed' ? '' : 'failed'}">
    <h3>${job.mode}, ${job.result} ${ago(job.endedAt, at)}</h3>
    ${text(job.description, 'quiet')} ${text(job.reason)}
    <dl>
      ${detail('Token', html`<code>${job.token}</code>`)} ${detail('Principal', job.principal)}
      ${job.applicationId && detail('Application', job.applicationId)}
      ${detail('Destination', job.destination)} ${countDetail('Added', job.added)}
      ${countDetail('Replaced', job.replaced)} ${countDetail('Deleted', job.deleted)}
      ${named('Written', job.written)} ${named('Emptied', job.emptied)}
      ${named('Deleted from', job.deletedFrom)}
    </dl>
    ${steps(job.next)}
  </li>`;
}

/** A paragraph that may have line breaks, and text in either direction. */
function text(content = '', classes = ''): Html | undefined {
  return content === '' ? undefined : html`<p class="text ${classes}">${content}</p>`;
}

interface Part {
  readonly link: Html;
  readonly section: Html;
  readonly isEmpty: boolean;
}

/** Commits precede the jobs that have failed, because readers may see a part of them now. */
function partsOf(view: PageView): Part[] {
  const groups = (...standings: readonly JobCategory[]): Part[] =>
    standings
      .flatMap((standing) => view.jobs.filter((group) => group.standing === standing))
      .map((group) => ({
        link: linkTo(group, view),
        section: sectionOf(group, view),
        isEmpty: group.count === 0,
      }));
  const { length } = view.errors;
  const errors = { link: errorsLink(length), section: errorsSection(view), isEmpty: length === 0 };
  return [...groups('stuck', 'committing', 'failed'), errors, ...groups('running', 'done')];
}

function iconOf(isHealthy: boolean): string {
  const colour = isHealthy ? '1a6b35' : 'b42318';
  return `data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 2 2'%3E%3Ccircle cx='1' cy='1' r='1' fill='%23${colour}'/%3E%3C/svg%3E`;
}

function linkTo({ standing, count }: Group, { isComplete }: PageView): Html {
  const classes = count > 0 ? `${standing} some` : standing;
  return html`<li>
    <a href="#${standing}" class="${classes}"
      ><b>${count === 0 && !isComplete ? '?' : count}</b> ${words[standing].title.toLowerCase()}</a
    >
  </li>`;
}

function errorsLink(count: number): Html {
  return html`<li>
    <a href="#errors" class="${count > 0 ? 'failed some' : ''}"
      ><b>${count}</b> ${count === 1 ? 'error' : 'errors'}</a
    >
  </li>`;
}

function problems(messages: readonly string[]): Html | undefined {
  if (messages.length === 0) return undefined;
  return html`<div class="problems" role="status">
    ${messages.map((message) => html`<p>${message}</p>`)}
  </div>`;
}

function sectionOf({ standing, count, jobs, more }: Group, { at, isComplete, period }: PageView): Html {
  const { title, none } = words[standing];
  const isOfPast = period !== undefined && (standing === 'failed' || standing === 'done');
  const left = count - jobs.length;
  return html`<section id="${standing}" class="${standing}" aria-labelledby="${standing}-title">
    <h2 id="${standing}-title"><b>${title}</b> (${count})</h2>
    ${
      count === 0
        ? html`<p class="quiet">
            ${isComplete ? `${none}${isOfPast ? ` in the last ${period}` : ''}.` : 'None found so far.'}
          </p>`
        : html`<ul>
            ${jobs.map((job) => cardOf(job, at))}
          </ul>`
    }
    ${left === 0 ? undefined : html`<p class="quiet">${left} more: ${more.map((command) => html`<code>${command}</code> `)}</p>`}
  </section> `;
}

function countDetail(name: string, count: number | undefined): Html | undefined {
  return count === undefined ? undefined : detail(name, count.toLocaleString('en-US'));
}

function cardOf(job: JobCard, at: string): Html {
  const { token, jobAttempt, destination, description, why, lastError, files, bytes, tasks } = job;
  const label = job.table ? tableLabels[job.table] : job.isStalled && 'Stalled commit: ';
  const history = pathOf(withoutPartitions(destination), false);
  const name = destination === '' ? token : html`<a href="${history}">${destination}</a>`;
  return html`<li class="card">
    <h3>${label}<bdi>${name}</bdi></h3>
    ${job.asOf && html`<p><b>This is old data, from ${timeOf(job.asOf)}. The job may have moved on since.</b></p>`}
    ${text(description, 'quiet')} ${text(why)} ${text(lastError && `Last error on this daemon: ${lastError}`)}
    <dl>
      ${detail('Token', html`<code>${token}</code>${jobAttempt === 0 ? '' : `, attempt ${jobAttempt}`}`)}
      ${job.principal && detail('Principal', job.principal)} ${detail('State', shownState(job))}
      ${job.mode && detail('Mode', job.mode)} ${job.progress && detail('Progress', job.progress)}
      ${countDetail('Files', files)} ${countDetail('Added', job.added)}
      ${countDetail('Replaced', job.replaced)} ${countDetail('Deleted', job.deleted)}
      ${bytes === undefined ? undefined : detail('Size', showSize(bytes))}
      ${countDetail('Tasks committed', tasks)}
      ${job.setUpAt === undefined ? undefined : detail('Set up', ago(job.setUpAt, at))}
      ${job.progressAt === undefined ? detail('Last activity', ago(job.lastSignAt, at)) : detail('Last progress', ago(job.progressAt, at))}
    </dl>
    ${steps(job.next)}
  </li> `;
}

function errorsSection({ errors, at }: PageView): Html {
  return html`<section id="errors" class="failed" aria-labelledby="errors-title">
    <h2 id="errors-title"><b>Recent errors</b> (${errors.length})</h2>
    ${
      errors.length === 0
        ? html`<p class="quiet">This daemon has logged no errors since it started.</p>`
        : html`<ul>
            ${errors.map((error) => errorCard(error, at))}
          </ul>`
    }
  </section> `;
}

function errorCard(
  { message, about, why, advice, next, times, at: happenedAt }: ErrorView,
  at: string,
): Html {
  return html`<li class="card">
    <h3>${message}${about === undefined ? undefined : `: ${about}`}</h3>
    <p class="quiet">
      ${ago(happenedAt, at)}${times === 1 ? '' : `, ${times.toLocaleString('en-US')} times`}
    </p>
    ${text(why)} ${advice === undefined ? undefined : html`<p>${advice}</p>`} ${steps(next)}
  </li> `;
}

function steps(next: readonly NextStep[]): Html | undefined {
  if (next.length === 0) return undefined;
  return html`<ul class="next">
    ${next.map(({ does, command }) => html`<li>${does}: <code>${command}</code></li>`)}
  </ul>`;
}

function detail(name: string, value: string | Html): Html {
  return html`<div>
    <dt>${name}</dt>
    <dd>${value}</dd>
  </div>`;
}

function ago(then: string, now: string): Html {
  const ms = Math.max(0, Date.parse(now) - Date.parse(then));
  return html`<time datetime="${then}" title="${then}">${showShortAge(ms)} ago</time>`;
}

function timeOf(at: string): Html {
  return html`<time datetime="${at}">${at.slice(0, 10)} ${at.slice(11, 19)} UTC</time>`;
}
