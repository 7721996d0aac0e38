import type { FailoverView, HealthView } from '../../../core/client/protocol/control.proto.js';
import type { Overview } from '../../../core/client/protocol/overview.js';
import { monitoring as amfMonitoring } from '../../../plugins/amf/monitoring.js';
import { client, overview } from './overviews.js';

export const withStatus = (changes: Partial<Overview['status']>): Overview =>
  overview({ status: { ...overview().status, ...changes } });
export const withTotals = (changes: Partial<Overview['totals']>): Overview =>
  overview({ totals: { ...overview().totals, ...changes } });
export const withQuorum = (changes: Partial<Overview['quorum']>): Overview =>
  overview({ quorum: { ...overview().quorum, ...changes } });
/** With the default failure detection, but for the changes. */
export const withFailover = (changes: Partial<FailoverView>): Overview =>
  overview({
    failover: { hostTimeoutMs: 0, leaseMs: 0, timeoutsMs: 2200, detectsExits: true, members: [], ...changes },
  });
/** With leases of 300 ms, and this round trip to node 3. */
export const withRoundTrip = (roundTripMs: number): Overview => {
  const member = { process: true, host: true, givesUp: true };
  const members = [
    { ...member, nodeId: 1, roundTripMs: 1 },
    { ...member, nodeId: 3, roundTripMs },
  ];
  return withFailover({ hostTimeoutMs: 300, leaseMs: 300, members });
};
const healthy = {
  name: 'shop',
  instances: 1,
  assignedInstances: 1,
  failures: 0,
  crashLooping: [],
  failed: [],
  withoutProxy: [],
};
const withApplication = (changes: object): Overview => {
  const { conditions = [] } = amfMonitoring.status!({ health: () => [{ ...healthy, ...changes }] } as never);
  const view = { service: 'amf', fields: [], warnings: [], commands: [], conditions: { active: [...conditions] } };
  return overview({ plugins: [view] });
};

const missing = overview().nodes.map((node) => (node.nodeId === 3 ? { ...node, member: false } : node));
const foreign = [...overview().nodes, { nodeId: 9, addresses: [], local: false, member: true }];
const failed = { ...overview().status.services[0]!, state: 'failed' as const, failure: 'threw too often', bugs: 3 };
const qdevice = { name: 'Qdevice', votes: 1, alive: false, castsVote: false, masterWins: false };
const NOTHING_REJECTED = { undecryptablePackets: 0, undecryptable: [], unlistedPackets: 0, unlisted: [] };
const sender = (address: string, persistent = true) => ({ address, persistent });
const withHealth = (changes: Partial<HealthView>): Overview =>
  overview({ health: { paths: [], nodes: [], backoffs: [], ...changes } });
const third = { nodeId: 3, stalled: 0, slow: false, waitMs: 0, roundTripMs: 0 };
const path = { from: 1, to: 3, loss: 0.3 };
/** What a node sees that is worth attention, and its warning. */
export const WARNED: readonly [what: string, overview: Overview, text: RegExp][] = [
  ['no ring', withStatus({ state: 'gather' }), /state gather/],
  ['an interface that is down', withStatus({ state: 'waiting' }), /interface .* is down/],
  [
    'a satellite without a parent',
    overview({ parent: { nodeId: 2, address: '10.0.0.2', state: 'seeking' } }),
    /no parent now: see its log/,
  ],
  ['a node that nobody hears', overview({ continuousGather: 4 }), /firewall/],
  ['no quorum', withQuorum({ quorate: false, totalVotes: 1 }), /not quorate: 1 of 2 votes needed/],
  ['wait_for_all', withQuorum({ quorate: false, waitingForAll: true }), /wait_for_all/],
  ['a dead quorum device', withQuorum({ qdevice }), /Qdevice is not alive/],
  ['a lost witness', withQuorum({ qdevice: { ...qdevice, alive: true } }), /no vote.*corosync-qnetd/],
  [
    'a node with another key',
    overview({ nodes: missing, rejected: { ...NOTHING_REJECTED, undecryptable: [sender(missing[2]!.addresses[0]!)] } }),
    /packets of node 3 \(n3\) cannot be decrypted/,
  ],
  [
    'an unlisted host that keeps sending',
    overview({
      rejected: {
        ...NOTHING_REJECTED,
        unlisted: [sender('10.9.9.9'), sender('10.9.9.8', false), sender(missing[2]!.addresses[0]!)],
      },
    }),
    /packets from 10.9.9.9 are rejected/,
  ],
  [
    'a stalled key rotation',
    overview({ keys: { sending: 'a', wanted: 'b', accepted: ['a', 'b'], stalledBy: [2] } }),
    /key rotation waits for node 2/,
  ],
  [
    'a flapping node',
    { ...withHealth({ nodes: [{ ...third, waitMs: 6500 }] }), nodes: missing },
    /node 3 \(n3\) waits .* after 7 s/,
  ],
  ['failed merges', withHealth({ backoffs: [{ nodeId: 3, waitMs: 9000 }] }), /merge with node 3 \(n3\) waits .* 9 s/],
  [
    'a slow node',
    withHealth({ nodes: [{ ...third, stalled: 0.8, slow: true }] }),
    /node 3 \(n3\) delays the token.* 80 %/,
  ],
  [
    'a broken path',
    withHealth({ paths: [{ ...path, state: 'broken' }] }),
    /broken from node 1 \(n1\) to node 3 \(n3\);/,
  ],
  [
    'a lossy path',
    withHealth({ paths: [{ ...path, state: 'lossy' }] }),
    /lossy from node 1 \(n1\) to node 3 \(n3\) with 30 % loss/,
  ],
  [
    'a relayed path',
    withHealth({ paths: [{ ...path, state: 'relayed', via: 2 }] }),
    /to node 3 \(n3\) through node 2 \(n2\);/,
  ],
  ['a missing node', overview({ nodes: missing }), /not on this ring: node 3 \(n3\)/],
  ['a node that is not configured', overview({ nodes: foreign }), /not in the nodelist: node 9/],
  [
    'a node that left just now',
    overview({ lastChange: { timeMs: 4_650_000, joined: [], left: [3], count: 3, departures: [] } }),
    /node 3 \(n3\) left 10 s ago/,
  ],
  [
    'retransmits',
    withStatus({ rates: { sent: 0, delivered: 0, retransmitted: 5, tokens: 1 } }),
    /5 frames per second are retransmitted/,
  ],
  ['a crash loop', withApplication({ crashLooping: ['safComp=web'] }), /crash loop of safComp=web/],
  ['a failed component', withApplication({ failed: ['safComp=web'] }), /cannot start or stop safComp=web/],
  ['a node that lacks messages', withStatus({ trouble: 'long frames do not arrive' }), /long frames do not arrive/],
  ['a slow token', withStatus({ rotationMs: 400 }), /token takes 400 of 1000 ms/],
  [
    'a ring that broke just now and has the same members',
    overview({ lastChange: { timeMs: 4_650_000, joined: [], left: [], count: 3, departures: [] } }),
    /the ring broke 10 s ago/,
  ],
  [
    'a node that has restarted before the ring excluded it',
    overview({
      lastChange: { timeMs: 4_650_000, joined: [], left: [], count: 3, departures: [{ nodeId: 3, why: '' }] },
    }),
    /node 3 \(n3\) came back 10 s ago.*it has restarted/,
  ],
  [
    'a round trip that is too long for the leases',
    withRoundTrip(110),
    /round trip to node 3 \(n3\) is 110 ms, too long for leases of 300 ms: write host_timeout: 500 /,
  ],
  [
    'a blocked TCP port',
    withFailover({ leaseMs: 300, members: [{ nodeId: 3, process: false, host: true, givesUp: true }] }),
    /no TCP connection to node 3 \(n3\); open/,
  ],
  ['a failed service', withStatus({ services: [failed] }), /chorale plugin restart cpg/],
  ['lost log lines', overview({ logLinesLost: 7 }), /7 log lines were lost: a log target was too slow/],
  [
    'a log that cannot be written',
    overview({ logLinesLost: 7, logFailure: 'there is no /dev/log; start one' }),
    /7 log lines were lost: there is no \/dev\/log; start one$/,
  ],
  [
    'a disk that cannot be written',
    overview({ storeFailure: 'ENOSPC' }),
    /cannot write to the state directory: ENOSPC; free/,
  ],
  ['an interrupted key rotation', overview({ rotationInterrupted: true }), /key rotation was interrupted/],
  ['a replaced key', overview({ previousKeyFile: 'authkey.previous' }), /left the old key in authkey.previous/],
  ['a pending restart', overview({ pendingRestart: 'system.http' }), /restart is pending for system.http/],
  ['an unbound HTTP listener', overview({ httpFailure: 'EADDRINUSE' }), /HTTP listener is not bound: EADDRINUSE/],
  ['a client that does not read', overview({ clients: [{ ...client(1, 'g', 1, 1), queued: 5000 }] }), /process 1001/],
];
