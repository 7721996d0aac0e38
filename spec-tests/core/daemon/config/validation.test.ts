import { expect } from 'chai';
import { Source, isWarning, type Fault } from '../../../../core/daemon/config/validation/faults.js';
import { quorumFaults } from '../../../../core/daemon/config/validation/quorum-faults.js';
import { decodeFaults } from '../../../../core/daemon/config/validation/validator-process.js';
import { judgeEdit, judgePush } from '../../../../core/features/management/daemon/verdict.js';
import { wrongTargets } from '../../../../plugins/fence/agents/plugs.js';
import { readConfiguration } from '../../../../plugins/fence/configuration/source.js';
import { load } from './host.js';

async function configOf(votes: readonly number[], quorum = '', rest = '') {
  const nodes = votes.map(
    (one, i) => `node {\nname: n${i + 1}\nnodeid: ${i + 1}\nring0_addr: 10.0.0.${i + 1}\nquorum_votes: ${one}\n}\n`,
  );
  const sections = `nodelist {\n${nodes.join('')}}\nquorum {\nprovider: corosync_votequorum\n${quorum}\n}\n`;
  return (await load(`totem {\nversion: 2\n}\n${sections}service {\nname: chorale/fence\n}\n${rest}`)).config;
}

describe('the validator', () => {
  const device = (algorithm: string): string => `device {\nmodel: net\nvotes: 1\nnet {\nalgorithm: ${algorithm}\n}\n}`;
  for (const [votes, quorum, key] of [
    [[1, 1, 1], 'two_node: 1', 'two_node'],
    [[1, 1, 0], 'two_node: 1'],
    [[1, 1], 'two_node: 1\nexpected_votes: 1'],
    [[1, 1], 'expected_votes: 1', 'expected_votes'],
    [[1, 1, 1], 'expected_votes: 2'],
    [[1, 1, 1, 1], 'expected_votes: 3', 'expected_votes'],
    [[5, 1], 'expected_votes: 3'],
    [[1, 1, 1, 1], 'expected_votes: 4\nauto_tie_breaker: 1'],
    [[1, 1, 1, 1, 1], 'expected_votes: 4\nauto_tie_breaker: 1\nwait_for_all: 1', 'expected_votes'],
    [[1, 1], `expected_votes: 3\n${device('ffsplit')}`],
    [[1, 1, 1], `expected_votes: 3\n${device('lms')}`, 'expected_votes'],
    [[1, 1], device('test'), 'device.net.algorithm'],
  ] as const) {
    it(`finds ${key ? 'two quorums' : 'one quorum'} for the votes ${votes.join()} with ${quorum.replaceAll('\n', ' ')}`, async () => {
      const hazards = quorumFaults(await configOf(votes, quorum)).filter((fault) => !isWarning(fault));
      expect(hazards.map(({ source }) => source)).to.deep.equal(key ? [`quorum.${key}`] : []);
    });
  }

  for (const [nodes, quorum, key] of [
    [2, 'two_node: 1'],
    [2, 'auto_tie_breaker: 1'],
    [3, 'last_man_standing: 1'],
    [2, 'two_node: 1\nwait_for_all: 0', 'two_node'],
    [2, device('2nodelms'), 'device'],
    [3, device('lms').replace('votes: 1\n', ''), 'device'],
    [3, 'auto_tie_breaker: 1\nwait_for_all: 1\nexpected_votes: 3', 'auto_tie_breaker'],
    [4, 'auto_tie_breaker: 1', 'auto_tie_breaker'],
    [4, 'allow_downscale: 1\nexpected_votes: 4', 'allow_downscale'],
    [4, 'last_man_standing: 1\nwait_for_all: 1', 'last_man_standing'],
  ] as const) {
    it(`${key ? 'only warns of' : 'accepts'} ${nodes} nodes with ${quorum.replaceAll('\n', ' ')}`, async () => {
      const faults = quorumFaults(await configOf(Array<number>(nodes).fill(1), quorum));
      expect(faults.map(({ severity, source }) => [severity, source])).to.deep.equal(
        key ? [['warning', `quorum.${key}`]] : [],
      );
    });
  }

  it('finds fence methods that hit another node', async () => {
    const found = async (...lines: string[]): Promise<string> => {
      const nodes = lines.map((line, i) => `node {\nnodeid: ${i + 1}\nmethod {\ndevice {\nname: d\n${line}\n}\n}\n}\n`);
      const { entries } = await configOf([1, 1], '', `fencing {\ndevice {\nname: d\nagent: a\n}\n${nodes.join('')}}\n`);
      const values = new Map(entries.map(({ path, value }) => [path, value]));
      const keys = (prefix: string): string[] => [...values.keys()].filter((key) => key.startsWith(prefix));
      return wrongTargets(readConfiguration({ get: (key) => values.get(key), keys }).nodes, () => undefined).join();
    };
    expect(await found('plug: 2', 'plug: 1')).to.equal('');
    expect(await found('plug: n1', 'plug: n2')).to.equal('');
    expect(await found('plug: 1', 'port: 01')).to.include('same plug');
    expect(await found('plug: n2', 'plug: n1')).to.include('of node n1 names node n2');
    expect(await found('', 'nodename: n1')).to.include('of node n2 names node n1');
  });

  const fault = (severity: Fault['severity'], text: string, source = 'service fence'): Fault[] => [
    { severity, source, text },
  ];
  const misspelt: Fault[] = [{ ...fault('warning', 'a')[0]!, code: 'unknown-parameter' }];
  const silent = decodeFaults('', 'SIGKILL');
  for (const [what, before, after, push, edit] of [
    ['a new hazard', [], fault('hazard', 'a'), 'force', 'refused'],
    ['a new warning', [], fault('warning', 'a'), 'accepted', 'accepted'],
    ['a new unknown parameter', [], misspelt, 'force', 'accepted'],
    ['an old unknown parameter', misspelt, misspelt, 'accepted', 'accepted'],
    ['an old error on another line', fault('error', 'f:9: a'), fault('error', 'f:4: a'), 'accepted', 'accepted'],
    ['an old hazard with fewer nodes', fault('hazard', 'n1 n2 n3'), fault('hazard', 'n1 n2'), 'force', 'accepted'],
    ['a lost log directory', fault('fatal', 'a', Source.HOST), fault('fatal', 'a', Source.HOST), 'refused', 'accepted'],
    ['a check without a result', silent, silent, 'force', 'accepted'],
    ['an error that may be old', silent, fault('error', 'a'), 'force', 'accepted'],
  ] as const) {
    it(`judges ${what} in a push and in a removal`, async () => {
      const config = await configOf([1]);
      const proposal = { stored: { config }, next: { config }, needsRestart: false };
      const validator = {
        basicFaults: () => [],
        allFaults: async (one: unknown) => [...(one === proposal.next ? after : before)],
      };
      const results = [judgePush, judgeEdit].map((judge) =>
        judge(validator, proposal).then(
          ({ risks }) => (risks.length > 0 ? 'force' : 'accepted'),
          () => 'refused',
        ),
      );
      expect(await Promise.all(results)).to.deep.equal([push, edit]);
    });
  }
});
