import { expect } from 'chai';
import { readConfiguration } from '../../../plugins/amf/configuration/index.js';
import { AdminOperation, RecommendedRecovery } from '../../../plugins/amf/index.js';
import { World, range } from './model/world.js';
import { AmfCluster, component, unit, type ModelChanges } from './cluster.js';
import type { ConformanceTable } from '../ais/rows.js';

/** Life-cycle commands. */
export function commandRows(table: ConformanceTable): void {
  /** A cluster in which a command of node 1 fails from the start. */
  const failing = (program: string, changes: ModelChanges = {}): Promise<AmfCluster> =>
    AmfCluster.of(changes, {
      prepare: ({ machines }) => {
        machines.get(1)!.behaves = (command) => (command.program === program ? 'exit' : 'well');
      },
    });
  const ofC1 = (at: AmfCluster): string[] => at.machines.get(1)!.commands.filter((one) => one.endsWith(' C1'));

  table.row(
    ['AMF-CLC-01', 'AMF-CLC-13', 'AMF-CLC-14'],
    'the environment; a program that stays is the component',
    async () => {
      const at = await AmfCluster.of({ component: { environment: { WORD: 'hello' } } });
      const { command } = at.process('C1').process;
      expect(command.environment).to.deep.equal({ WORD: 'hello', SA_AMF_COMPONENT_NAME: component('C1') });
      expect(command.cleanEnvironment).to.equal(true);
      at.process('C1').exit();
      await at.quiet();
      expect(ofC1(at).slice(-2)).to.deep.equal(['/clean C1', '/start C1']);
    },
  );
  table.row(['AMF-CLC-02', 'AMF-CLC-04', 'AMF-CLC-08'], 'it cannot be started', async () => {
    const at = await failing('/start', {
      component: { delayedAttempts: 1, attemptDelay: 100 },
      group: { autoRepair: false },
    });
    await at.quiet(2000);
    const attempt = ['/start C1', '/clean C1'];
    expect(ofC1(at).slice(-6)).to.deep.equal([...attempt, ...attempt, ...attempt]);
    const { presence, operational } = await at.unit('U1');
    expect([presence, operational]).to.deep.equal(['INSTANTIATION_FAILED', 'DISABLED']);
    expect((await at.unit('U2')).assignments[0]!.ha).to.equal('ACTIVE');
  });
  table.row('AMF-CLC-03', 'it is not there in time', async () => {
    const at = await AmfCluster.of(
      { component: { instantiateTimeout: 200 }, group: { autoRepair: false } },
      { prepare: ({ machines }) => (machines.get(1)!.behaves = () => 'silent') },
    );
    await at.quiet(2000);
    expect(ofC1(at).slice(-4)).to.deep.equal(['/start C1', '/clean C1', '/start C1', '/clean C1']);
  });
  table.row(['AMF-CLC-05', 'AMF-CLC-06'], 'a node that is to be restarted when a command fails', () => {
    for (const [option, word] of [
      ['rebootOnInstantiationFailure', 'INSTANTIATE c1'],
      ['rebootOnTerminationFailure', 'CLEANUP c1'],
    ] as const) {
      const world = new World('2n', 2, ['S'], { node: { [option]: true }, component: { attempts: 1 } });
      world.nodes(...range(2));
      world.steps();
      world.refused.add(word);
      world.error('c1', RecommendedRecovery.COMPONENT_RESTART);
      world.steps();
      expect(world.component('c1').unit.node.state.reboots, option).to.equal(true);
    }
  });
  table.row('AMF-CLC-07', 'what cannot be ended keeps its work, until it is repaired', async () => {
    const at = await AmfCluster.of();
    at.machines.get(1)!.behaves = ({ program }) => (program === '/clean' ? 'exit' : 'well');
    await at.ais.settled(at.amf.componentErrorReport(component('C1'), 0n, RecommendedRecovery.COMPONENT_FAILOVER));
    await at.quiet(5000);
    expect((await at.unit('U1')).presence).to.equal('TERMINATION_FAILED');
    expect((await at.unit('U2')).assignments[0]!.ha).to.equal('STANDBY');
    at.machines.get(1)!.behaves = () => 'well';
    await at.administer(AdminOperation.REPAIRED, unit('U1'));
    expect((await at.unit('U1')).presence).to.equal('INSTANTIATED');
    const roles = [(await at.unit('U1')).assignments[0]!.ha, (await at.unit('U2')).assignments[0]!.ha];
    expect(roles.sort()).to.deep.equal(['ACTIVE', 'STANDBY']);
  });
  table.row('AMF-CLC-09', 'levels: up one after the other, and down the other way', async () => {
    const at = await AmfCluster.of({
      components: { C1: { types: ['T1'], level: 2 }, C2: { types: ['T2'], level: 1 } },
    });
    const [one, two] = [at.process('C1'), at.process('C2')];
    const order = at.machines
      .get(1)!
      .commands.filter((command) => command.startsWith('/start'))
      .slice(-2);
    expect(order).to.deep.equal(['/start C2', '/start C1']);
    one.delayMs = () => 1;
    for (const operation of [AdminOperation.LOCK, AdminOperation.LOCK_INSTANTIATION]) {
      await at.administer(operation, unit('U1'));
    }
    expect(two.told.at(-1)!.at).to.be.above(one.told.at(-1)!.at);
  });
  table.row(['AMF-CLC-10', 'AMF-CLC-11'], 'a program that knows nothing of AMF', async () => {
    const attributes = { PORT: ['80'] };
    const at = await AmfCluster.of({
      component: { category: 'local', capability: '1_active', instantiate: '/begin' },
      instances: { S: { work: { X1: { type: 'T1', attributes }, X2: { type: 'T2' } } } },
    });
    const commands = (nodeId: number): string[] => at.machines.get(nodeId)!.commands;
    expect(commands(1).slice(-2).sort()).to.deep.equal(['/begin C1', '/begin C2']);
    const begun = at.machines.get(1)!.started.find(({ command }) => command.program === '/begin')!;
    expect(begun.command.environment).to.include({ PORT: '80' });
    expect(commands(2).filter((one) => one.startsWith('/begin'))).to.deep.equal([]);
    await at.administer(AdminOperation.LOCK, unit('U1'));
    expect(commands(1).slice(-2).sort()).to.deep.equal(['/stop C1', '/stop C2']);
    expect(commands(2).slice(-2).sort()).to.deep.equal(['/begin C1', '/begin C2']);
  });
  table.row(['AMF-CLC-12', 'AMF-CLC-15'], 'paths and arguments', () => {
    const text = `safAmfCluster = c {
      saAmfClusterStartupTimeout = 1000
      safAmfNode = n {
        saAmfNodeClmNode = n
        saAmfNodeSuFailOverProb = 1
        saAmfNodeSuFailoverMax = 1
      }
      safApp = a {
        clccli_path = /app
        safSg = g {
          saAmfSGRedundancyModel = 2n
          saAmfSGCompRestartProb = 1
          saAmfSGCompRestartMax = 1
          saAmfSGSuRestartProb = 1
          saAmfSGSuRestartMax = 1
          saAmfSGAutoAdjustProb = 1
          safSu = u {
            saAmfSUHostedByNode = n
            saAmfSUNumComponents = 1
            clccli_path = /unit
            safComp = x {
              saAmfCompCategory = sa_aware
              saAmfCompCapability = x_active_or_y_standby
              saAmfCompNumMaxActiveCsi = 1
              saAmfCompNumMaxStandbyCsi = 1
              saAmfCompDefaultClcCliTimeout = 1
              saAmfCompDefaultCallbackTimeOut = 1
              saAmfCompRecoveryOnError = component_restart
              saAmfCompInstantiateCmd = start
              saAmfCompInstantiateCmdArgv = --a  b "c d"
            }
          }
        }
      }
    }`;
    const [{ groups }] = readConfiguration(text, 'amf.conf').applications as [never];
    const [{ units }] = groups as [{ units: { components: { instantiate: string[] }[] }[] }];
    expect(units[0]!.components[0]!.instantiate).to.deep.equal(['/unit/start', '--a', 'b', '"c', 'd"']);
  });
}
