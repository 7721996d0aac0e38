import type { Mutation } from '../mutation.js';

/** Bugs in the replication of the cluster map (core/cluster-map/README.md). */
export const clusterMapMutations: readonly Mutation[] = [
  {
    id: 'map-answers-before-all-have-the-change',
    breaks: 'an acknowledged change outlives any node',
    file: 'core/cluster-map/engine/client-changes.ts',
    find: '[Order.encode(order)], Guarantee.SAFE)',
    replace: '[Order.encode(order)], Guarantee.AGREED)',
    properties: ['map: no acknowledged change is lost', 'map: each change is made once'],
    runs: 'clustermap',
  },
  {
    id: 'map-is-sure-of-a-change-at-the-end-of-a-ring',
    breaks: 'where others may have gone on without a change, its client waits until it is known',
    file: 'core/cluster-map/engine/engine.ts',
    find: 'changes.made(order, sender, result, !this.ending,',
    replace: 'changes.made(order, sender, result, true,',
    properties: ['map: no acknowledged change is lost', 'map: each change is made once'],
    runs: 'clustermap',
  },
  {
    id: 'map-makes-changes-of-another-ring',
    breaks: 'a change that was asked for in a quorate ring is made in that ring, or asked for again',
    file: 'core/cluster-map/engine/engine.ts',
    find: 'if (agreement === undefined || !sameRing(agreement.ringId, order)) {',
    replace: 'if (agreement === undefined) {',
    properties: ['map: '],
    runs: 'clustermap',
  },
  {
    id: 'map-takes-the-first-offer',
    breaks: 'the latest version has all that was acknowledged',
    file: 'core/cluster-map/engine/exchange.ts',
    find: 'compareVersions(b.version, a.version) || sharers',
    replace: 'sharers',
    properties: ['map: no acknowledged change is lost', 'map: each change is made once'],
    runs: 'clustermap',
  },
];
