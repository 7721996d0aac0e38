import { expect } from 'chai';
import { CLUSTER_DOCUMENT_KEY } from 'chorale/sdk/engine';
import { checkQuorum } from '../../../plugins/fence/cli/quorum-check.js';

type Quorum = Readonly<Record<string, string | number>>;

/** `votes`: those of each node, or the number of nodes. The key `disk` stands for a cluster.conf with a quorum disk. */
function check(votes: number | number[], quorum: Quorum, fencing: 'watchdog' | 'power' | 'fabric' | 'both') {
  const list = typeof votes === 'number' ? Array<number>(votes).fill(1) : votes;
  const values = new Map<string, string | number>([
    ['quorum.provider', 'disk' in quorum ? 'quorum_cman' : 'corosync_votequorum'],
  ]);
  for (const [key, value] of Object.entries(quorum)) values.set(`quorum.${key}`, value);
  if ('disk' in quorum) values.set(CLUSTER_DOCUMENT_KEY, JSON.stringify(['cluster', {}, [['quorumd', {}, []]]]));
  const uses = [{ device: { name: 'switch', agent: 'fence_switch', parameters: [] }, parameters: [] }];
  const nodes = list.map((count, at) => {
    values.set(`nodelist.node.${at}.nodeid`, at + 1).set(`nodelist.node.${at}.quorum_votes`, count);
    const methods = fencing === 'watchdog' ? [] : [{ name: '1', uses }];
    return { nodeId: at + 1, name: `n${at + 1}`, methods, unfence: fencing === 'fabric' ? uses : [] };
  });
  const keys = (prefix: string): string[] => [...values.keys()].filter((key) => key.startsWith(prefix));
  const watchdogSeconds = fencing === 'watchdog' || fencing === 'both' ? 10 : 0;
  return checkQuorum({ get: (key) => values.get(key), keys }, { nodes, watchdogSeconds }, () => undefined);
}

const net = (algorithm: string, more: Quorum = {}): Quorum => ({
  'device.model': 'net',
  'device.net.algorithm': algorithm,
  ...more,
});
const FFSPLIT = net('ffsplit', { 'device.votes': 1 });
const tie = (node: string): Quorum => ({ auto_tie_breaker: 1, auto_tie_breaker_node: node });

const SAFE: [number | number[], Quorum][] = [
  ...[1, 2, 3, 4, 5, 6].flatMap((nodes): [number, Quorum][] => [
    [nodes, {}],
    [nodes, FFSPLIT],
  ]),
  [3, { expected_votes: 2 }],
  [[3, 1, 1], { expected_votes: 4 }],
  [2, net('lms')],
  [3, net('lms', { 'device.votes': 1, expected_votes: 4 })],
  [2, tie('highest')],
  [[2, 1, 1], tie('lowest')],
  [3, tie('lowest')],
  [4, tie('3')],
  [3, { last_man_standing: 1 }],
  [[2, 1, 1, 1], { last_man_standing: 1 }],
  [3, { allow_downscale: 1 }],
  [3, { disk: 1, expected_votes: 5 }],
];

const UNSAFE: [number, Quorum, string][] = [
  [2, { two_node: 1 }, 'replace it with a quorum device'],
  [3, { two_node: 1 }, 'two_node makes a single node quorate; remove it'],
  [3, { expected_votes: 1 }, 'set expected_votes to 3'],
  [4, { ...FFSPLIT, expected_votes: 3 }, 'set expected_votes to 5'],
  [3, net('lms'), 'with more than two nodes'],
  [2, net('lms', { wait_for_all: 1 }), 'with wait_for_all'],
  [2, net('lms', { 'device.heuristics.mode': 'on' }), 'with heuristics'],
  [2, net('2nodelms'), 'has lost corosync-qnetd'],
  [4, net('test'), 'votes for every node'],
  [3, { 'device.model': 'other' }, 'is not known'],
  [2, tie('1 2'), 'one node id'],
  [4, tie('lowest'), 'one node id'],
  [3, { ...tie('1'), wait_for_all: 1 }, 'odd number'],
  [4, { last_man_standing: 1, wait_for_all: 1 }, 'last_man_standing lowers'],
  [5, { allow_downscale: 1 }, 'allow_downscale lowers'],
  [3, { disk: 1 }, 'set expected_votes to 5'],
];

describe('fence: the check of the quorum rule', () => {
  for (const [votes, quorum] of SAFE) {
    it(`accepts ${JSON.stringify([votes, quorum])}`, () => {
      expect(check(votes, quorum, 'fabric')).to.deep.equal({ hazards: [], warnings: [], reportsOverlap: false });
      expect(check(votes, quorum, 'watchdog').hazards).to.deep.equal([]);
    });
  }

  for (const [nodes, quorum, text] of UNSAFE) {
    it(`objects to ${JSON.stringify([nodes, quorum])}`, () => {
      expect(check(nodes, quorum, 'watchdog').hazards.join()).to.contain(text);
      expect(check(nodes, quorum, 'both').hazards).to.deep.equal([]);
      expect(check(nodes, quorum, 'fabric').warnings.join()).to.contain(text);
      expect(check(nodes, quorum, 'power').warnings).to.have.length(nodes > 2 ? 1 : 0);
      const reports = (['watchdog', 'fabric', 'power'] as const).map((one) => check(nodes, quorum, one).reportsOverlap);
      expect(reports).to.deep.equal([true, true, nodes > 2]);
    });
  }

  it('warns of two_node without wait_for_all', () => {
    expect(check(2, { two_node: 1, wait_for_all: 0 }, 'power').warnings.join()).to.contain('fences the survivor');
  });

  it('names the nodes whose failure resets all', () => {
    expect(check(2, {}, 'watchdog').warnings.join()).to.contain('if n1 or n2 fails');
    expect(check(2, tie('highest'), 'watchdog').warnings.join()).to.contain('if n2 fails');
    expect(check(2, FFSPLIT, 'watchdog').warnings).to.deep.equal([]);
  });
});
