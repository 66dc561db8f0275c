import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repoRoot } from '../../../support/servers/index.js';

/** Returns the code blocks in one language of the manual's page for SQL and dbt. */
export function blocksOfSqlPage(language: string): string[] {
  const page = readFileSync(join(repoRoot, 'docs/tasks/sql.md'), 'utf8');
  return Array.from(page.matchAll(/^```(\w*)\n(.*?)```/gms))
    .filter(([, name]) => name === language)
    .map(([, , text = '']) => text);
}

/** A dbt model that appends with a key. */
export const keyedModel = `{{ config(materialized='incremental', incremental_strategy='append', file_format='parquet') }}

select /*+ COMMITBRIDGE_KEY('{{ var("day") }}') */ * from {{ ref('raw_orders') }}
{% if is_incremental() %} where day = '{{ var("day") }}' {% endif %}
`;
