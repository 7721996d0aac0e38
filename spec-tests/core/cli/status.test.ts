import { expect } from 'chai';
import { statusData, statusText } from '../../../core/cli/commands/status/status-text.js';
import { warningsOf } from '../../../core/client/protocol/node-warnings.js';
import type { Overview } from '../../../core/client/protocol/overview.js';
import { ansiStyle, plainStyle } from '../../../core/client/command/style.js';
import { clip } from '../../../core/client/command/screen.js';
import { client, overview, without } from './overviews.js';
import { WARNED, withFailover, withQuorum, withRoundTrip, withStatus, withTotals } from './warnings.js';

describe('cli: chorale status', () => {
  it('shows the version of each node and the features that wait, without a warning', () => {
    const nodes = overview().nodes.map((node, at) => ({ ...node, version: ['0.7.0', '0.10.0', 'Corosync'][at]! }));
    expect(statusText(overview({ nodes }), plainStyle))
      .to.match(/^versions +0\.7\.0 on node 1; /m)
      .and.match(/^waiting for Chorale 0\.7 on node 3: larger windows, /m);
    expect(warningsOf(overview({ nodes }))).to.deep.equal([]);
  });

  it('is the whole picture on a screen of 80 by 24 for a cluster of three', () => {
    const lines = statusText(overview({ clients: [], groups: [] }), plainStyle).split('\n');
    expect(lines.length).to.be.at.most(23);
    for (const line of lines) expect(line.length, line).to.be.at.most(80);
  });

  it('names node, ring, members, votes, quorum, links, clients and groups', () => {
    const text = statusText(overview(), plainStyle, { all: true });
    expect(text).to.match(/^node +2 \(n2\) of cluster home$/m);
    expect(text).to.match(/^daemon +Chorale 0\.1\.0, up 1 h 1 min$/m);
    expect(text).to.match(/^state +operational \(on a ring\)$/m);
    expect(text).to.match(/^quorum +quorate: 3 of 3 votes, 2 needed$/m);
    expect(text).to.match(/^ring +1\.9$/m);
    expect(text).to.match(/^members +1 2 3$/m);
    expect(text).to.match(/^change +joined 1 3, 1 h 0 min ago \(.*\); 2 since the start$/m);
    expect(text).to.match(/^token +rotation 0\.25 ms, seen 12 ms ago, timeout 1000 ms \(0 lost so far\)$/m);
    expect(text).to.match(/^link 0 +udpu at 10\.0\.0\.2 port 5405, 2 of 2 other nodes reached$/m);
    expect(text).to.match(/^ +2 +n2 +10\.0\.0\.2 +1 +member, this node$/m);
    expect(text).to.match(/^cpg +1007 +app +100 +400 +0 +g$/m);
    expect(text).to.match(/^g +2 +1 2$/m);
    expect(text).to.not.contain('\u001b');
    expect(text).to.not.match(/^!/m);
  });

  it('has the same columns with colors', () => {
    const colored = statusText(overview(), ansiStyle)
      .split('\n')
      .map((line) => clip(line, 1000).replace(/\u001b\[\d+m/g, ''));
    expect(colored.join('\n')).to.equal(statusText(overview(), plainStyle));
  });

  it('shows a node that is on no ring yet', () => {
    const status = without(withStatus({ state: 'gather', members: [], rotationMs: 0 }).status, 'ringId');
    const rest = without(overview(), 'lastChange', 'tokenAgeMs');
    const text = statusText({ ...rest, status }, plainStyle);
    expect(text).to.match(/^state +gather \(looking for other nodes\)$/m);
    expect(text).to.match(/^ring +none yet$/m);
    expect(text).to.match(/^token +not seen yet$/m);
  });

  it('leaves out many clients to fit the screen, and shows all if asked', () => {
    const clients = Array.from({ length: 50 }, (_, i) => client(i, 'g', i, i));
    const text = statusText(overview({ clients }), plainStyle);
    expect(text.split('\n')).to.have.length.below(24);
    expect(text).to.contain('chorale status --all shows more');
    expect(statusText(overview({ clients }), plainStyle, { all: true }).match(/^cpg +\d+ +app/gm)).to.have.length(50);
  });

  it('leaves out the sections of many services, and keeps the nodes, a fencing and the failure tolerance', () => {
    const fields = [{ name: 'keys', value: '0' }];
    const plugins = Array.from({ length: 50 }, (_, i) => ({ service: `s${i}`, fields, commands: [], warnings: [] }));
    const tolerance = [{ name: 'failure tolerance', value: '1 more node may fail' }];
    plugins.push({ service: 'maintenance', fields: tolerance, commands: [], warnings: [] });
    plugins.push({ service: 'fence', fields: [{ name: 'n1', value: 'fenced' }], commands: [], warnings: [] });
    const text = statusText(overview({ plugins }), plainStyle);
    expect(text).to.match(/^ +n1 +fenced$/m);
    expect(text.split('\n')).to.have.length.below(24);
    expect(text).to.match(/^ +2 +n2 +10\.0\.0\.2 +1 +member, this node$/m);
    expect(text).to.match(/^ +failure tolerance +1 more node may fail$/m);
  });

  it('lets no program name move the cursor', () => {
    const clients = [{ ...client(1, 'g', 1, 1), program: 'a\u001b[2Jb' }];
    expect(statusText(overview({ clients }), plainStyle, { all: true })).to.contain('a\\x1b[2Jb');
  });

  it('says where applications run, also in the JSON, and puts an outage first', () => {
    const outage = 'mail is wanted, but running nowhere: it is being started on n1; see chorale amf';
    const summary = { state: 'running', nodes: ['n2'], sinceMs: 5, reason: 'n1 has failed' };
    const shown = [
      { name: 'mail', state: 'not running', outage, lastError: '' },
      { name: 'shop', state: 'running on n2', outage: '', lastError: '', summary },
    ];
    const view = { service: 'amf', fields: [], commands: [], warnings: [outage] };
    const conditions = { active: [{ code: 'workload-down', severity: 'critical', text: outage }] };
    const seen = {
      ...withQuorum({ quorate: false }),
      plugins: [{ ...view, conditions, workloads: { shown, omitted: 0 } }],
    };
    expect(warningsOf(seen)[0]).to.equal(outage);
    expect(statusText(seen, plainStyle))
      .to.match(/^ +shop +running on n2$/m)
      .and.match(/\n! not quorate.*$/);
    const workloads = [
      { service: 'amf', name: 'mail', state: 'not running', reason: outage },
      { service: 'amf', name: 'shop', ...summary },
    ];
    expect(statusData(seen)).to.deep.include({ plugins: [view], workloads });
  });

  it('gives programs the status flat, with everything else and the warnings', () => {
    const data = statusData(withQuorum({ quorate: false })) as Record<string, unknown>;
    expect(data).to.include({ nodeId: 2, state: 'operational', ringId: '1.9', clusterName: 'home' });
    expect(data).to.include.keys('members', 'nodes', 'quorum', 'links', 'clients', 'groups', 'totals', 'services');
    expect(data['warnings']).to.have.length(1);
  });
});

describe('cli: the failover line of chorale status', () => {
  const lineOf = (seen: Overview): string | undefined => /^failover +(.*)$/m.exec(statusText(seen, plainStyle))?.[1];
  const members = [{ nodeId: 3, process: false, host: false, givesUp: false }];

  it('names the timeouts by default', () => {
    expect(lineOf(withFailover({}))).to.equal(
      'timeouts (token + consensus, no host_timeout): a silent node is replaced in about 2.2 s, a killed daemon at once',
    );
  });

  it('names the timeouts for killed daemons too with host_timeout: 0', () => {
    expect(lineOf(withFailover({ detectsExits: false, members }))).to.equal(
      'timeouts (token + consensus, host_timeout 0 or sbd): a silent node is replaced in about 2.2 s, a killed daemon too',
    );
  });

  it("names the ring's leases, which may be longer than this node's host_timeout", () => {
    expect(lineOf(withFailover({ hostTimeoutMs: 300, leaseMs: 400 }))).to.equal(
      'leases (host_timeout 400 ms): a silent node is replaced in about 0.5 s, a killed daemon at once',
    );
  });

  it('says why host_timeout is not in force, and to whom there is no TCP connection', () => {
    const line = lineOf(withFailover({ hostTimeoutMs: 400, refusal: 'two_node is set', members }));
    expect(line).to.match(
      /^timeouts \(token \+ consensus\): .*; host_timeout is not in force: two_node is set; no TCP connection to node 3:/,
    );
  });

  it('is missing without timeouts and for a satellite', () => {
    expect(lineOf(withFailover({ hostTimeoutMs: 350, timeoutsMs: 0 }))).to.equal(undefined);
    const parent = { nodeId: 2, address: '10.0.0.2', state: 'seeking' } as const;
    expect(lineOf({ ...withFailover({}), parent })).to.equal(undefined);
  });
});

describe('cli: what is worth attention', () => {
  it('is nothing where all is well, nor what is over', () => {
    expect(warningsOf(overview())).to.deep.equal([]);
    expect(warningsOf(withTotals({ tokensLost: 2, sendErrors: 3, retransmitted: 100, dropped: 5 }))).to.deep.equal([]);
    const first = { timeMs: 4_650_000, joined: [], left: [], count: 1, departures: [] };
    expect(warningsOf(overview({ lastChange: first }))).to.deep.equal([]);
  });

  it('is not a ring that was re-formed on purpose, sooner than any timeout can expire', () => {
    const lastChange = { timeMs: 4_650_000, joined: [], left: [], count: 3, departures: [] };
    const after = (changeTookMs: number, leaseMs: number, changeSyncMs = 0) =>
      warningsOf({ ...withFailover({ leaseMs }), tokenTimeoutMs: 1000, lastChange, changeTookMs, changeSyncMs }).join();
    expect(after(40, 0)).to.equal('');
    expect(after(40, 400)).to.equal('');
    expect(after(540, 400, 500)).to.equal('');
    expect(after(1040, 0)).to.contain('the ring broke');
    expect(after(280, 400)).to.contain('the ring broke');
  });

  it('is not a re-formed ring whose duration is not yet known', () => {
    const lastChange = { timeMs: 4_650_000, joined: [], left: [], count: 2, departures: [] };
    const status = { ...overview().status, state: 'synchronizing' } as const;
    const withoutChange = warningsOf(overview({ status }));
    expect(withoutChange).to.have.length(1);
    expect(warningsOf(overview({ status, lastChange }))).to.deep.equal(withoutChange);
    // The duration is still that of the change before.
    expect(warningsOf(overview({ status, lastChange, changeTookMs: 9000 }))).to.deep.equal(withoutChange);
  });

  it('is not a round trip of up to a third of the leases', () => {
    expect(warningsOf(withRoundTrip(100))).to.deep.equal([]);
  });

  it('is not a quorum device that votes, or whose master has the vote', () => {
    for (const castsVote of [true, false]) {
      const qdevice = { name: 'Qdevice', votes: 1, alive: true, castsVote, masterWins: !castsVote };
      expect(warningsOf(withQuorum({ qdevice }))).to.deep.equal([]);
    }
  });

  for (const [what, seen, text] of WARNED) {
    it(`is ${what}`, () => {
      const warnings = warningsOf(seen);
      expect(warnings).to.have.length(1);
      expect(warnings[0]).to.match(text);
      expect(statusText(seen, plainStyle)).to.contain(`\n! ${warnings[0]!}`);
    });
  }

  it('shows how each node is reached over each link, and tells of one that is down while others work', () => {
    const host = { nodeId: 1, up: true, used: true, mtu: 1397, latencyUs: 120 };
    const link = {
      transport: 'knet',
      address: '10.0.0.2',
      port: 5405,
      reached: 2,
      others: 2,
      sealing: 'aes256/sha256',
    };
    const text = statusText(
      overview({
        links: [
          { ...link, link: 0, hosts: [host, { ...host, nodeId: 3, up: false, used: false }] },
          {
            ...link,
            link: 1,
            hosts: [
              { ...host, used: false },
              { ...host, nodeId: 3 },
            ],
          },
        ],
      }),
      plainStyle,
    );
    expect(text).to.match(/encryption +aes256\/sha256/);
    expect(text).to.match(/1 +in use, 0\.12 ms, MTU 1397 +up, 0\.12 ms/);
    expect(text).to.match(/3 +down +in use/);
    expect(text).to.contain('! link 0 to node 3 (n3) is down, and the ring uses other links');
  });

  it('blames no cable for a node that has left, whose links time out one after the other', () => {
    const { links, nodes } = overview();
    const host = { nodeId: 3, used: false, mtu: 1397, latencyUs: 120 };
    const warnings = warningsOf(
      overview({
        links: [true, false].map((up, link) => ({ ...links[0]!, link, hosts: [{ ...host, up }] })),
        nodes: nodes.map((node) => ({ ...node, member: node.nodeId !== 3 })),
      }),
    ).join('\n');
    expect(warnings).to.include('not on this ring: node 3').and.not.include('cables');
  });
});
