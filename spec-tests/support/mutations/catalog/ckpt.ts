import { mutationsOf, type Mutation } from '../mutation.js';

const plugin = mutationsOf('ckpt', 'plugins/ckpt', 'checkpoints', ['ckpt: a read sees']);
const follower = mutationsOf('ckpt', 'plugins/ckpt', 'checkpoints', ['ckpt: a follower']);
const busy = mutationsOf('ckpt', 'plugins/ckpt', 'busy-follower', ['ckpt: a follower']);
const core = mutationsOf('ckpt', 'core', 'checkpoints', ['ckpt: a read sees']);

/** Bugs in the local reads and the followers of checkpoints (plugins/ckpt/README.md). */
export const checkpointMutations: readonly Mutation[] = [
  core(
    'reads-before-delivery',
    'a local read waits for the messages that the node has received',
    'totem/srp/order-barrier.ts',
    'return before(highDelivered, aru);',
    'return false;',
  ),
  core(
    'reads-before-inbox',
    'a local read waits for the messages that wait for their turn',
    'host/router.ts',
    'gate.inbox?.isBehind === true ? gate.inbox.append(run) : run()',
    'run()',
  ),
  core(
    'reads-after-pause',
    'a node that the others may have failed does not read locally',
    'totem/srp/order-barrier.ts',
    ' && clock.now() - tokenConfirmedAt < CONFIRMED_SHARE * timeoutMs',
    '',
  ),
  plugin(
    'read-overtakes-write',
    "a read follows its client's earlier writes",
    'read-routing.ts',
    ' || this.unapplied.has(owner)',
    '',
    ['ckpt: the calls of one client'],
  ),
  plugin(
    'reads-any-replica',
    'with an asynchronous option, only the active replica reads locally',
    'read-routing.ts',
    "writers === 'agreed' || ",
    '',
  ),
  plugin(
    'reads-former-active',
    'a replica that may no longer be active does not read locally',
    'read-routing.ts',
    "writers === 'safe' && ",
    '',
  ),
  plugin(
    'write-before-active',
    'a write returns only when the active replica has it',
    'engine.ts',
    'this.held.hold(() => this.reply(to, operation, reply));',
    'this.reply(to, operation, reply);',
  ),
  follower('expiry-untold', 'a follower learns of an expiry', 'space.ts', 'deleted(checkpoint!, section.id);', ''),
  follower(
    'merge-untold',
    'a follower is reset by a merge',
    'followers.ts',
    'if (equal.get(old) !== checkpoint || isScanVoid ||',
    'if (',
  ),
  busy(
    'caught-up-early',
    'caughtUp waits for a later fetch',
    'changes.ts',
    'this.waiting.splice(0, earlier)',
    'this.waiting.splice(0)',
  ),
  busy(
    'waits-for-empty',
    'caughtUp waits for a position, not for an empty queue',
    'changes.ts',
    'isComplete || reached',
    'isComplete',
  ),
  busy(
    'change-leaves-mark',
    'a section that changes again stays before the mark',
    'follower.ts',
    'earlier?.position ?? ',
    '',
  ),
];
