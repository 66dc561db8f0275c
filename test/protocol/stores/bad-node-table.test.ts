import { describe, it } from 'vitest';
import { nodeFaults } from '../../support/servers/store-node.js';
import { commitPastBadNode, title, type BadNode } from './bad-node-scene.js';

const setUps = (['fast', 'sdk'] as const).flatMap((client) =>
  (['http', 'https'] as const).flatMap((scheme) =>
    (['before', 'during'] as const).map((moment) => ({ client, scheme, moment })),
  ),
);

describe('a store with two addresses', () => {
  it.each<BadNode>(
    setUps.flatMap((setUp) =>
      nodeFaults.flatMap((fault) =>
        (['first', 'second'] as const).map((node) => ({ ...setUp, fault, node })),
      ),
    ),
  )(title, commitPastBadNode);
});

describe('a store whose name moves to a new node', () => {
  it.each<BadNode>(setUps.map((setUp) => ({ ...setUp, node: 'first', fault: 'answers 503', moves: true })))(
    title,
    commitPastBadNode,
  );
});
