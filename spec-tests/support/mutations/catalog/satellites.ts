import type { Mutation } from '../mutation.js';

const KNOWS = ['T7'];
const REST = ['T10'];

/** Bugs in satellite leases and parent selection (docs/reference/network/satellites.md). */
export const satelliteMutations: readonly Mutation[] = [
  {
    id: 'lease-from-receipt',
    breaks: 'a lease begins when the satellite sent what was answered, not when the answer came',
    file: 'core/features/satellites/satellite/parent-link.ts',
    find: 'this.owner.answered?.(this, Number(body.u64(8)) / MICROSECONDS, renewed);',
    replace: 'this.owner.answered?.(this, this.dependencies.clock.now(), renewed);',
    properties: KNOWS,
    runs: 'satellites',
  },
  {
    id: 'promise-without-quorum',
    breaks: 'a parent renews leases only while its ring is quorate',
    file: 'core/features/satellites/engine/ring-news.ts',
    find: 'this.works && quorum().quorate',
    replace: 'this.works',
    properties: KNOWS,
    runs: 'satellites',
  },
  {
    id: 'promise-before-all-know',
    breaks: 'a parent renews leases only when all ring nodes know that the satellite is there',
    file: 'core/features/satellites/server/server.ts',
    find: 'const renews = link.attached && this.serves',
    replace: 'const renews = this.serves',
    properties: KNOWS,
    runs: 'satellites',
  },
  {
    id: 'satellite-given-up-too-early',
    breaks: 'the cluster waits for a lost satellite until its lease is over by any clock',
    file: 'core/features/satellites/engine/engine.ts',
    find: 'Math.max(0, goneMs - silentMs)',
    replace: 'Math.max(0, goneMs / 2 - silentMs)',
    properties: KNOWS,
    runs: 'satellites',
  },
  {
    id: 'no-better-parent-wanted',
    breaks: 'a satellite of a parent without quorum looks for one that has it',
    file: 'core/features/satellites/satellite/satellite.ts',
    find: 'if (this.search !== undefined) return;',
    replace: 'if (this.link !== undefined) return;',
    properties: REST,
    runs: 'satellites',
  },
  {
    id: 'tunnel-without-window',
    breaks: 'the parent gives a full link no more responses',
    file: 'core/features/satellites/server/server.ts',
    find: ' || link.stream.unsent > TUNNEL_WINDOW / 2',
    replace: '',
    properties: ['a full link'],
    runs: 'full-link',
  },
  {
    id: 'tunnel-shared-window',
    breaks: "one program's held requests do not hold those of the others",
    file: 'core/features/satellites/engine/tunnel.ts',
    find: ' || (this.unhandledOf.get(client) ?? 0) <= ACK_BYTES',
    replace: '',
    properties: ['a full link'],
    runs: 'full-link',
  },
];
