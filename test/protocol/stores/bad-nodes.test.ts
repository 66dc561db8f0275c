import { it } from 'vitest';
import { commitPastBadNode, title, type BadNode } from './bad-node-scene.js';

it.each<BadNode>([
  { client: 'fast', scheme: 'http', node: 'second', fault: 'hangs', moment: 'before' },
  { client: 'fast', scheme: 'https', node: 'first', fault: 'drops', moment: 'during' },
  { client: 'sdk', scheme: 'https', node: 'first', fault: 'hangs', moment: 'before' },
  { client: 'sdk', scheme: 'http', node: 'first', fault: 'answers 503', moment: 'during', moves: true },
])(title, commitPastBadNode);
