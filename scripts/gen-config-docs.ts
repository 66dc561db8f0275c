// Generates docs/reference/configuration.md from the schema. A unit test fails if that file is out of date.
import { writeFileSync } from 'node:fs';
import { renderConfigDocs } from '../src/config/print.js';

writeFileSync('docs/reference/configuration.md', `${renderConfigDocs().trimEnd()}\n`);
