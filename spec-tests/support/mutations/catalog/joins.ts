import { mutationsOf, type Mutation } from '../mutation.js';

const mutation = mutationsOf('join', 'core/replication', 'joins', ['join: all members', 'join: each call']);
const PUNCTUAL = ['join: deadlines'];

/** Bugs in the transfer of a state to a joining node (docs/reference/plugins/replicated-engine.md). */
export const joinMutations: readonly Mutation[] = [
  mutation(
    'stops-all',
    'a join stops only the joiner',
    'transfer/ring-transfer.ts',
    'this.stages.size === 1 && this.hellos.all.every(allows)',
    'false && allows',
    ['join: no call'],
  ),
  mutation('multicast', 'only the joiner receives the state', 'snapshot-source.ts', 'byRing ? [] : PIECE_BYTES', '[]', [
    'join: only',
  ]),
  mutation(
    'live-snapshot',
    'the donor copies its state before it changes it',
    'snapshot-source.ts',
    'while (stable === undefined && this.read()?.deadlines === false) yield;',
    '',
  ),
  mutation(
    'operation-overtakes',
    'an operation waits for the state',
    'memory-mode.ts',
    'else if (this.backlog.isActive) this.holdOperation',
    'else if (false) this.holdOperation',
  ),
  mutation(
    'steps-overtaken',
    'a held message waits for the last step of the one before',
    'backlog.ts',
    'if (this.unfinished.length > 0) this.asDelivered',
    'if (this.unfinished.length > 0 && this.messages.length === 0) this.asDelivered',
  ),
  mutation(
    'malformed-isolates',
    'a held message is dropped where the others have dropped it',
    'backlog.ts',
    'dropMalformed(handle));',
    'handle());',
    ['join:'],
  ),
  mutation(
    'early-read',
    'requests wait for the state',
    'memory-mode.ts',
    'return this.isBehind || this.join?.isCongested === true;',
    'return this.join?.isCongested === true;',
    ['join: no read'],
  ),
  mutation('joiner-is-holder', 'the last holder has to stay', 'join.ts', 'holders.some(remains)', 'true', [
    'join: a node that fetches',
  ]),
  mutation(
    'joiner-announces',
    'a holder announces the expiries',
    'memory-mode.ts',
    'this.join?.rank ?? engine.rank()',
    'engine.rank()',
    PUNCTUAL,
  ),
  mutation(
    'late-deadline',
    'a deadline starts when its message is delivered',
    'memory-mode.ts',
    'this.backlog.current?.at',
    'undefined',
    PUNCTUAL,
  ),
  mutation(
    'unloaded-donor',
    'another holder replaces a donor that is unloaded',
    'join.ts',
    'this.source !== undefined && this.hasJoiners',
    'false',
    ['join: it ends'],
  ),
  mutation(
    'blocked-unicasts',
    'the ring replaces unicasts that do not arrive',
    'snapshot-fetch.ts',
    'silentMs >= blockedMs',
    'false',
    ['join: it ends'],
  ),
];
