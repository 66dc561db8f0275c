import { css } from './html.js';

/** The page's style sheet. It is inlined, so that the page loads no other resources. */
export const style = css`
  :root {
    color-scheme: light dark;
    --text: #1b1f24;
    --quiet: #57606a;
    --ground: #f6f7f9;
    --card: #fff;
    --line: #d0d7de;
    --link: #0757ba;
    --stuck: #b42318;
    --failed: #a04100;
    --committing: #0757ba;
    --running: #1a6b35;
    --done: #57606a;
  }
  @media (prefers-color-scheme: dark) {
    :root {
      --text: #e6e9ed;
      --quiet: #a2abb6;
      --ground: #0f1318;
      --card: #181d24;
      --line: #343c46;
      --link: #8ab8ff;
      --stuck: #ff8f85;
      --failed: #ffb070;
      --committing: #8ab8ff;
      --running: #7fd69a;
      --done: #a2abb6;
    }
  }
  * {
    box-sizing: border-box;
    margin: 0;
    padding: 0;
  }
  body {
    margin: 0 auto;
    padding: 1rem;
    max-width: 72rem;
    background: var(--ground);
    color: var(--text);
    font:
      1rem/1.45 system-ui,
      sans-serif;
    overflow-wrap: anywhere;
    -webkit-text-size-adjust: 100%;
  }
  h1 {
    font-size: 1.25rem;
  }
  h2 {
    font-size: 1.1rem;
    margin: 1.75rem 0 0.5rem;
  }
  h3 {
    font-size: 1rem;
  }
  ul {
    list-style: none;
  }
  a {
    color: var(--link);
  }
  :focus-visible {
    outline: 3px solid var(--link);
    outline-offset: 2px;
  }
  header {
    display: flex;
    flex-wrap: wrap;
    gap: 0.25rem 1.5rem;
    align-items: baseline;
  }
  header p,
  .quiet {
    color: var(--quiet);
    font-size: 0.9rem;
  }
  nav ul {
    display: flex;
    flex-wrap: wrap;
    gap: 0.5rem;
    margin-top: 0.75rem;
  }
  nav a,
  .card,
  .problems {
    border: 1px solid var(--line);
    border-radius: 0.5rem;
    background: var(--card);
  }
  nav a {
    display: block;
    padding: 0.4rem 0.8rem;
    color: inherit;
    text-decoration: none;
  }
  nav b {
    font-size: 1.25rem;
  }
  .problems {
    margin-top: 1rem;
    padding: 0.75rem 1rem;
    border: 2px solid var(--stuck);
  }
  .card {
    margin-bottom: 0.6rem;
    padding: 0.75rem 1rem;
    border-left: 0.3rem solid var(--tone);
  }
  .card p {
    margin-top: 0.3rem;
  }
  .text {
    white-space: pre-line;
    unicode-bidi: plaintext;
  }
  form {
    display: flex;
    flex-wrap: wrap;
    gap: 0.5rem;
    align-items: baseline;
    margin-top: 0.75rem;
  }
  input,
  button {
    padding: 0.3rem 0.6rem;
    font: inherit;
  }
  input {
    flex: 1 1 12rem;
    min-width: 0;
  }
  .stuck {
    --tone: var(--stuck);
  }
  .failed {
    --tone: var(--failed);
  }
  .committing {
    --tone: var(--committing);
  }
  .running {
    --tone: var(--running);
  }
  .done {
    --tone: var(--done);
  }
  nav .some b,
  h2 b {
    color: var(--tone);
  }
  code {
    font:
      0.875rem/1.45 ui-monospace,
      monospace;
  }
  .next li {
    margin-top: 0.5rem;
  }
  .next code {
    display: block;
    margin-top: 0.15rem;
    padding: 0.4rem 0.6rem;
    border: 1px dashed var(--line);
    border-radius: 0.3rem;
    user-select: all;
  }
  dl {
    display: flex;
    flex-wrap: wrap;
    gap: 0 1.25rem;
    margin-top: 0.3rem;
    font-size: 0.9rem;
  }
  dl div {
    display: flex;
    gap: 0.35rem;
  }
  dt {
    flex: none;
    color: var(--quiet);
  }
`;
