import type { Mutation } from '../mutation.js';

const RING = ['links', '2.2', '3.1', 'no storm', 'a frame has one owner', 'no exception'];
const ONE = { links: 'one fails' } as const;
const ANY = { links: true } as const;

/** Bugs in the links between nodes: heartbeats, link selection, duplicates, fragments and their size. */
export const linkMutations: readonly Mutation[] = [
  {
    id: 'link-kept-while-answers-are-late',
    breaks: 'where there is another link, none is used whose answer is late (link-health.ts)',
    file: 'core/totem/knet/link-health.ts',
    find: 'return this.isUp && now - this.askedAt > SUSPECT_MS + 4 * this.latency.average;',
    replace: 'return false;',
    properties: RING,
    options: ONE,
  },
  {
    id: 'link-never-down',
    breaks: 'a link is down when no answer has come for its timeout',
    file: 'core/totem/knet/link-health.ts',
    find: 'const isSilent = now - this.lastPongAt > this.limitMs;',
    replace: 'const isSilent = false;\n    this.askedAt = Infinity;',
    properties: RING,
    options: ONE,
  },
  {
    id: 'link-never-up-again',
    breaks: 'a link that works again is used again',
    file: 'core/totem/knet/link-health.ts',
    find: 'if (this.pongs++ < timing.pongCount) return false;',
    replace: 'if (this.pongs++ < timing.pongCount || this.latency.samples > 40) return false;',
    properties: RING,
    options: ANY,
  },
  {
    id: 'packet-size-not-checked-again',
    breaks: 'a way that has become narrower is noticed though heartbeats pass (path-mtu.ts)',
    file: 'core/totem/knet/path-mtu.ts',
    find: 'return this.size > this.minSize && now - this.probedAt >= this.checkMs ? this.probe(now, [this.size]) : [];',
    replace: 'return [];',
    properties: RING,
    options: ONE,
  },
  {
    id: 'packet-size-of-one-host-for-all',
    breaks: 'pieces are as long as the narrowest way that is in use lets through',
    file: 'core/totem/knet/links.ts',
    find: 'payload = Math.min(payload, payloadBytes(mtu === 0 ? path.size : mtu, family, overhead));',
    replace: 'payload = payloadBytes(mtu === 0 ? path.size : mtu, family, overhead);',
    properties: RING,
    options: ONE,
  },
  {
    id: 'numbers-go-on-after-the-last',
    breaks: 'after the last number comes 1; 0 says that nothing was sent',
    file: 'core/totem/knet/transport.ts',
    find: 'this.seq = this.seq === SEQ_LAST ? 1 : this.seq + 1;',
    replace: 'this.seq = Math.min(SEQ_LAST, this.seq + 1);',
    properties: RING,
    options: ANY,
  },
  {
    id: 'piece-put-in-the-wrong-place',
    breaks: 'the number of a fragment says where it belongs, in whatever order they come',
    file: 'core/totem/knet/assembly.ts',
    find: '(fragment - 1) * partial.fragmentBytes;',
    replace: '(fragments - 1 - partial.missing) * partial.fragmentBytes;',
    properties: [...RING, '1.', '4 ', '5 ', '6.'],
    options: ANY,
  },
  {
    id: 'large-frames-kept-for-short-messages',
    breaks: 'a message that had to begin in a large frame moves to a small one if it fits (assembly.ts)',
    file: 'core/totem/knet/assembly.ts',
    find: 'return this.inSmallest(frame, this.frames.offsetOf(frame));',
    replace: 'return frame;',
    properties: RING,
    options: ANY,
  },
];
