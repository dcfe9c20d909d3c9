import { test } from 'node:test';
import assert from 'node:assert/strict';
import type { Node, Nodes } from '../../src/api/nodes.ts';
import { judge } from '../../src/pages/nodes/judge.ts';

const node = (n: number, answers: boolean): Node => ({
  node: n,
  name: `tower-${n}`,
  address: `10.0.0.${n}:2353`,
  role: n === 1 ? 'leader' : 'follower',
  answers,
  if_lost: '',
});
const cluster = (answers: boolean[], leader = 1): Nodes => ({
  cluster: 'c',
  self: 1,
  leader,
  voters: answers.length,
  voters_there: answers.filter(Boolean).length,
  nodes: answers.map((there, i) => node(i + 1, there)),
});

test('a cluster says how many nodes it can still lose', () => {
  const all = judge(cluster([true, true, true]));
  assert.equal(all.state, 'ok');
  assert.equal(
    all.sentence,
    '3 nodes up, tower-1 is the leader. The cluster tolerates 1 node failure.',
  );
  assert.match(
    judge(cluster([true, true, true, true, true])).sentence,
    /tolerates 2 node failures/,
  );
});

test('one that is lost, the last spare one and a lost majority are told apart', () => {
  const lost = judge(cluster([true, true, false]));
  assert.deepEqual([lost.state, lost.word], ['undet', '1 DOWN']);
  assert.match(lost.sentence, /^2 of 3 nodes up, .* Writes stop if another voting node fails\.$/);
  const stopped = judge(cluster([true, false, false], 0));
  assert.deepEqual([stopped.state, stopped.word], ['alarm', 'NO QUORUM']);
  assert.match(stopped.sentence, /^1 of 3 nodes up\. Writes are blocked until 2 of 3/);
  assert.equal(judge(cluster([true])).word, 'NO REDUNDANCY');
  assert.equal(judge(cluster([true, true, true], 0)).word, 'NO LEADER');
});
