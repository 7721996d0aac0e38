import type { FailoverKind } from '../../sim/failover.js';
import type { Mutation } from '../mutation.js';

const mutation = (
  id: string,
  breaks: string,
  failover: FailoverKind,
  file: string,
  find: string,
  replace: string,
): Mutation => ({
  id: `relay-${id}`,
  breaks,
  file: `core/${file}`,
  find,
  replace,
  properties: ['failover'],
  options: { failover },
});

/** Bugs in the relay around broken paths. */
export const relayMutations: readonly Mutation[] = [
  mutation(
    'sender-not-accepted',
    'data counts although no link to its sender is up',
    'paths',
    'totem/knet/links.ts',
    '(direct.length > 0 || host.isRelayed)',
    'direct.length > 0',
  ),
  mutation(
    'no-broadcasts',
    'a relayed host gets broadcasts too',
    'relays',
    'totem/knet/transport.ts',
    'for (const host of relayed) this.sendTo(host, frame, length);',
    '',
  ),
  mutation(
    'reply-retraces-the-probe',
    'the two directions may need different paths',
    'paths',
    'totem/knet/relay.ts',
    'this.replyHops(host, over, now)',
    '[over]',
  ),
  mutation(
    'failed-relay-kept',
    'another relay replaces one that does not answer',
    'relays',
    'totem/knet/relay-path.ts',
    'via !== this.via && !this.hasFailed',
    'via !== this.via && (this.via !== undefined || !this.hasFailed)',
  ),
  mutation(
    'direct-path-always-waits',
    'the direct path returns at once if the relay fails',
    'paths',
    'totem/knet/relay-path.ts',
    'isStable || this.hasFailed',
    'isStable',
  ),
  mutation(
    'leases-not-relayed',
    'lease packets take the relay',
    'relays',
    'totem/net/lease-relay.ts',
    'return this.routes?.get(to);',
    'return undefined;',
  ),
  mutation(
    'waits-for-heartbeats',
    'a late token or lease starts the probes',
    'paths',
    'totem/knet/relay.ts',
    'path.isSuspect = true;',
    'path.isSuspect = !this.links.hosts.get(nodeId)!.links.some(isSound);',
  ),
  mutation(
    'no-quorum-chosen',
    'a ring drops the member that keeps it from merging into a quorum',
    'connectivity',
    'totem/srp/excluded-nodes.ts',
    'return this.choice.avoided.includes(node);',
    'return false;',
  ),
];
