import { withWarnings } from '../../../core/base/conditions.js';
import type { ListView, ShownCell } from '../../../core/client/protocol/lists.js';
import type { ClusterSnapshot } from '../../../core/daemon/monitoring/http/queries.js';
import type { RingChange } from '../../../core/daemon/monitoring/overview/ring-history.js';
import { MEMBERSHIP } from '../../../core/client/protocol/node-conditions.js';
import { client, overview } from '../cli/overviews.js';

const START = Date.UTC(2026, 0, 5, 10, 0);
const MINUTE = 60_000;

function change(minute: number, ringId: string, members: number[], more: Partial<RingChange> = {}): RingChange {
  const timeMs = START + minute * MINUTE;
  return { timeMs, ringId, members, joined: [], left: [], cause: 'a JOIN from node 1', ...more };
}

/** A cluster in which something has happened: node 3 is away, one link is down, and applications run. */
export function clusterPicture(changes: Partial<ClusterSnapshot['overview']> = {}): ClusterSnapshot {
  const base = overview();
  const [service] = base.status.services;
  const names = ['cmap', 'cfg', 'cpg', 'quorum', 'votequorum', 'lck', 'ckpt', 'amf', 'tuning'];
  const host = { used: true, mtu: 1000 };
  return {
    overview: {
      ...base,
      startedMs: START,
      nowMs: START + 70 * MINUTE,
      status: {
        ...base.status,
        ringId: '1.24',
        members: [1, 2, 4],
        services: names.map((name, id) => ({ ...service!, name, service: name, id, clients: id % 3 })),
      },
      nodes: [1, 2, 3, 4].map((nodeId) => ({
        nodeId,
        name: `berlin-${nodeId}`,
        addresses: [`10.0.0.${nodeId}`, `10.1.0.${nodeId}`],
        local: nodeId === 2,
        member: nodeId !== 3,
        votes: 1,
        ...(nodeId !== 3 && { version: nodeId === 4 ? 'Corosync' : '0.4.0' }),
      })),
      quorum: { ...base.quorum, needed: 3, totalVotes: 3, expectedVotes: 4 },
      links: [0, 1].map((link) => ({
        link,
        transport: 'knet',
        address: `10.${link}.0.2`,
        port: 5405 + link,
        reached: 2 - link,
        others: 3,
        sealing: 'aes256/sha256',
        hosts: [1, 3, 4].map((nodeId) => ({
          ...host,
          nodeId,
          up: nodeId === 1 || (nodeId === 4 && link === 0),
          latencyUs: 180,
        })),
      })),
      clients: [client(7, 'orders', 120_400, 361_200), client(8, 'pacemakerd', 950, 2100)],
      groups: [
        { name: 'orders', processes: 3, nodes: [1, 2, 4] },
        { name: 'pacemakerd', processes: 3, nodes: [1, 2, 4] },
      ],
      plugins: [
        { service: 'coordination', fields: [{ name: 'durable', value: 'revision 7' }], warnings: [], commands: [] },
      ],
      ...changes,
    },
    counts: { clients: 2, groups: 2 },
    history: [
      change(0, '1.8', [1, 2], { joined: [1, 2], cause: '' }),
      change(1, '1.12', [1, 2, 3, 4], { joined: [3, 4], tookMs: 96 }),
      change(31, '1.16', [1, 2, 3], { left: [{ nodeId: 4, why: 'it left gracefully' }], tookMs: 12 }),
      change(44, '1.20', [1, 2, 3, 4], { joined: [4], tookMs: 104 }),
      change(62, '1.24', [1, 2, 4], {
        left: [{ nodeId: 3, why: 'its host has been silent for 350 ms' }],
        cause: 'node 3 is gone',
        tookMs: 480,
      }),
    ],
    linkChanges: [
      { nodeId: 4, link: 1, isUp: true, timeMs: START + 43.9 * MINUTE },
      { nodeId: 4, link: 1, isUp: false, timeMs: START + 50 * MINUTE },
      { nodeId: 3, link: 1, isUp: false, timeMs: START + 62 * MINUTE - 4000 },
    ],
    ...withWarnings([MEMBERSHIP.raise('node-absent', { nodes: '3 (berlin-3)' })]),
    faults: [[0]],
    rates: [120, 4500, 800].map((delivered, at) => ({
      timeMs: START + (68 + at) * MINUTE,
      sent: delivered / 3,
      delivered,
      rotationMs: 0.3 + at,
    })),
    waitingFeatures: [{ features: ['leases'], version: '0.3', nodes: [4] }],
    plainMembers: [4],
    locks: { entries: { printer: { open: 2, granted: ['1.1.4#7 EX'], waiting: ['2.1.9#8 EX'] } }, more: false },
    checkpoints: { entries: { tickets: { open: 3, sections: 12, bytes: 48_000 } }, more: false },
    sections: ['amf'],
    ...{ amf: amfTree() },
    costMs: 1,
  };
}

const held = (nodeId: number, program: string, pid: number): ShownCell => ({
  processes: [{ nodeId, program, pid, note: 'exclusive' }],
  count: 1,
});

export const LISTS: readonly ListView[] = [
  {
    service: 'lck',
    name: 'locks',
    title: 'Locks (LCK)',
    columns: ['Resource', 'Held by', 'Waiting'],
    size: 2,
    rows: [
      ['printer', held(1, 'spooler', 4242), held(2, 'spooler', 77)],
      ['scanner', held(2, 'scan', 78), { processes: [], count: 0 }],
    ],
    more: false,
  },
  {
    service: 'ckpt',
    name: 'checkpoints',
    title: 'Checkpoints',
    columns: ['Checkpoint', 'Handles', 'Sections', 'Bytes'],
    size: 1,
    rows: [['tickets', 3, 12, 48_000]],
    more: false,
  },
];

/** @param isLost the active node is lost, and has yet to be fenced */
export function amfTree(isLost = false): unknown {
  const group = 'safSg=web,safApp=shop';
  const unit = (name: string, node: string, ha: string): object => ({
    name: `safSu=${name},${group}`,
    node: `safAmfNode=${node}`,
    admin: 'UNLOCKED',
    operational: 'ENABLED',
    presence: 'INSTANTIATED',
    readiness: 'IN_SERVICE',
    assignments: [{ instance: 'safSi=site,safApp=shop', ha }],
    components: [
      { name: `safComp=server,safSu=${name},${group}`, presence: ha === 'ACTIVE' ? 'INSTANTIATED' : 'UNINSTANTIATED' },
    ],
  });
  const nodes = ['berlin-1', 'berlin-2'].map((host) => ({
    name: `safAmfNode=${host}`,
    host,
    admin: 'UNLOCKED',
    operational: 'ENABLED',
    isUp: true,
    ...(isLost && host === 'berlin-1' && { awaitsFencing: true }),
  }));
  const instance = {
    name: 'safSi=site,safApp=shop',
    group,
    admin: 'UNLOCKED',
    assignment: 'FULLY_ASSIGNED',
    active: [`safSu=a,${group}`],
    standby: [`safSu=b,${group}`],
    ...(isLost && { outage: 'it waits until berlin-1 is fenced', unconfirmed: ['berlin-1'] }),
  };
  const units = [unit('a', 'berlin-1', 'ACTIVE'), unit('b', 'berlin-2', 'STANDBY')];
  return {
    name: 'safCluster=home',
    admin: 'UNLOCKED',
    started: true,
    nodes,
    applications: [
      {
        name: 'safApp=shop',
        admin: 'UNLOCKED',
        groups: [{ name: group, model: '2n', admin: 'UNLOCKED', units }],
        instances: [instance],
      },
    ],
  };
}
