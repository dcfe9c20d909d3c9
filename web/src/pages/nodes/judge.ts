// What the list of nodes comes to, in one sentence.
import type { Nodes } from '../../api/nodes.ts';
import { plural } from '../../lib/units.ts';
import type { State } from '../../parts/state.tsx';

export interface Judgement {
  state: State;
  word: string;
  sentence: string;
}

export function judge(n: Nodes): Judgement {
  const all = n.nodes.length,
    there = n.nodes.filter((x) => x.answers).length,
    voters = n.voters ?? 0,
    majority = Math.floor(voters / 2) + 1,
    spare = (n.voters_there ?? 0) - majority,
    leader = n.nodes.find((x) => x.node === n.leader);
  const answering =
    there === all ? `${plural(all, 'node')} up` : `${there} of ${plural(all, 'node')} up`;
  if (spare < 0)
    return {
      state: 'alarm',
      word: 'NO QUORUM',
      sentence: `${answering}. Writes are blocked until ${majority} of ${voters} voting nodes are up.`,
    };
  if (!leader)
    return {
      state: 'undet',
      word: 'NO LEADER',
      sentence: `${answering}. Leader election is in progress.`,
    };
  const bears =
    spare === 0
      ? 'Writes stop if another voting node fails.'
      : `The cluster tolerates ${plural(spare, 'node failure')}.`;
  return {
    state: there < all || spare === 0 ? 'undet' : 'ok',
    word: there < all ? `${all - there} DOWN` : spare === 0 ? 'NO REDUNDANCY' : 'OK',
    sentence: `${answering}, ${leader.name} is the leader. ${bears}`,
  };
}
