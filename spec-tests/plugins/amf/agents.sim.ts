import { expect } from 'chai';
import { B_01_01 } from 'chorale/sdk';
import type { QuorumEngine } from '../../../core/services/quorum/engine.js';
import { Random } from '../../../core/sdk/testing/random.js';
import amfPlugin, { readConfiguration } from '../../../plugins/amf/index.js';
import { seeds } from '../../support/effort.js';
import { AisCluster } from '../ais/cluster.js';
import { libraries } from '../ais/libraries.js';
import { quorumPlugins } from '../ais/quorum-plugins.js';
import { AgentMachine } from './agent-machine.js';

const NODES = [1, 2, 3];
const UNFENCED = { fencing: false };

function fileOf(settings: object = {}, cluster: object = {}, application: object = {}): string {
  const defaults = { agent: 'ocf:test:Address', monitorInterval: 500, commandTimeout: 3000, ...settings };
  const components = { a: { parameters: { name: 'a' }, ...defaults } };
  return JSON.stringify({
    ...cluster,
    applications: { app: { nodes: NODES.map(String), components, ...application } },
  });
}

interface Setup {
  readonly file?: string;
  readonly prepare?: (machine: AgentMachine, id: number) => unknown;
}

async function threeNodes({ file = fileOf(), prepare }: Setup = {}) {
  const machines = new Map(NODES.map((id) => [id, new AgentMachine(id, () => ais.cluster, file)]));
  const holders = (): number[] => NODES.filter((id) => machines.get(id)!.active.has('a'));
  const overlaps: number[][] = [];
  for (const [id, machine] of machines) {
    machine.activated = () => void (holders().length > 1 && overlaps.push(holders()));
    prepare?.(machine, id);
  }
  const votes = new Map(NODES.map((id) => [id, 1]));
  let ais!: AisCluster;
  const plugins = (id: number) => [...quorumPlugins(id, votes), amfPlugin];
  await AisCluster.of(NODES, plugins, {
    capabilities: (id, made) => {
      ais = made;
      return machines.get(id)!.boot();
    },
  });
  const run = async (milliseconds: number): Promise<void> => {
    await ais.quiet(milliseconds);
    expect(overlaps, 'nodes that were active at once').to.deep.equal([]);
  };
  const kill = (id: number): void => ais.cluster.crash(id);
  const load = async (text: string) => {
    const amf = await ais.settled(libraries.amf(ais.cluster.program(1), undefined).initialize({}, B_01_01));
    return ais.settled(amf.load(text, 'new.json'));
  };
  await run(2000);
  return { ais, machines, first: machines.get(1)!, holders, run, kill, load };
}

describe('AMF components with an agent', () => {
  it('are probed, started on one node, monitored, and restarted after a failed check', async () => {
    const { first, holders, run } = await threeNodes();
    expect(first.calls.slice(0, 3)).to.deep.equal(['monitor a', 'start a', 'monitor a']);
    first.active.clear();
    first.calls.length = 0;
    await run(1000);
    expect(first.calls.slice(0, 3)).to.deep.equal(['monitor a', 'stop a', 'start a']);
    expect(holders()).to.deep.equal([1]);
  });

  it('fail over from a node that lacks the agent', async () => {
    const { holders } = await threeNodes({ prepare: (machine, id) => id === 1 && (machine.fault = () => 5) });
    expect(holders()).to.deep.equal([2]);
  });

  it('start nowhere else after a stop that fails or hangs', async () => {
    for (const fault of [1, 'hang'] as const) {
      const { first, holders, run } = await threeNodes({ file: fileOf({ recovery: 'component_failover' }) });
      first.fault = () => fault;
      await run(15_000);
      expect(holders()).to.deep.equal([1]);
    }
  });

  it("wait for the guard's stop after the daemon has died, if they need no fencing", async () => {
    const { first, holders, run, kill } = await threeNodes({ file: fileOf({ cleanupTimeout: 12_000 }, {}, UNFENCED) });
    first.delayMs = () => 11_000;
    kill(1);
    await run(40_000);
    expect(holders()).to.deep.equal([2]);
  });

  it('are stopped by the guard after the daemon has died, and by default start nowhere else', async () => {
    const { holders, run, kill } = await threeNodes();
    expect(holders()).to.deep.equal([1]);
    kill(1);
    await run(40_000);
    expect(holders()).to.deep.equal([]);
  });

  it('wait as long as the agent advises for that stop, unless takeoverDelay is written', async () => {
    const advised = await threeNodes({ file: fileOf({ commandTimeout: undefined }, {}, UNFENCED) });
    advised.first.delayMs = () => 50_000;
    advised.kill(1);
    await advised.run(80_000);
    expect(advised.holders()).to.deep.equal([2]);
    const written = await threeNodes({
      file: fileOf({ commandTimeout: undefined }, { takeoverDelay: 1000 }, UNFENCED),
    });
    written.kill(1);
    await written.run(15_000);
    expect(written.holders()).to.deep.equal([2]);
  });

  it('take advice only for the timeouts that are not written', () => {
    const advisedIn = (settings: object) =>
      readConfiguration(fileOf(settings), 'amf.json').applications[0]!.groups[0]!.units[0]!.components[0]!.agent!
        .advised;
    expect(advisedIn({})).to.equal(undefined);
    expect(advisedIn({ commandTimeout: undefined, instantiateTimeout: 10_000, monitorTimeout: 1 })).to.deep.equal([
      'terminateTimeout',
      'cleanupTimeout',
    ]);
  });

  it('are stopped by a restarted daemon before its node serves, if the guard has died too', async () => {
    const { ais, first, holders, run, kill } = await threeNodes({ file: fileOf({ cleanupTimeout: 12_000 }) });
    first.hasGuards = false;
    first.delayMs = () => 2000;
    kill(1);
    ais.cluster.start(1);
    await run(25_000);
    expect(first.calls).to.include('stop a');
    expect(holders()).to.have.length(1);
  });

  it('are stopped by a node that loses quorum, which retries until that succeeds', async () => {
    const { ais, first, holders, run } = await threeNodes({ file: fileOf({}, { takeoverDelay: 15_000 }, UNFENCED) });
    let failures = 1;
    first.fault = (action) => (action === 'stop' && failures-- > 0 ? 1 : undefined);
    ais.cluster.partition([1], [2, 3]);
    await run(30_000);
    expect(holders()).to.deep.equal([2]);
  });

  it('are stopped at once when quorum is lost without a membership change', async () => {
    const { ais, first } = await threeNodes();
    const actions: string[] = [];
    first.delayMs = (action) => (actions.push(action), 1000);
    const quorum = ais.cluster.node(1).host.service('quorum')!.engine as QuorumEngine;
    quorum.decide({ quorate: false, members: NODES, ringId: { representative: 1, seq: 0 } });
    // The launch of a program takes this long.
    await ais.cluster.run(1);
    expect(actions).to.deep.equal(['stop']);
  });

  it('are stopped in a graceful shutdown, after which the others do not wait', async () => {
    const { ais, first, holders, run } = await threeNodes({ file: fileOf({ cleanupTimeout: 60_000 }) });
    first.delayMs = () => 1000;
    const { host } = ais.cluster.node(1);
    expect(host.services.find(({ engine }) => engine.name === 'amf')!.engine.stopTimeoutMs).to.be.above(60_000);
    // The node may leave the ring before it has sent what is queued.
    void host.prepareStop().then(() => ais.cluster.crash(1));
    await run(15_000);
    expect(holders()).to.deep.equal([2]);
  });

  it('are stopped with their old parameters and started with the new ones', async () => {
    const { first, holders, run, load } = await threeNodes();
    expect((await load(fileOf({ parameters: { name: 'b' } }))).join()).to.contain('is restarted with its new settings');
    await run(3000);
    expect(holders()).to.deep.equal([]);
    expect(first.calls).to.include('stop a').and.not.include('stop b');
  });

  it('take a new monitoring interval without a restart', async () => {
    const { first, run, load } = await threeNodes();
    await load(fileOf({ monitorInterval: 60_000 }));
    await run(1000);
    first.calls.length = 0;
    await run(2000);
    expect(first.calls).to.deep.equal([]);
  });

  for (const seed of seeds(16)) {
    it(`are never active twice under random faults, and run in the end (seed ${seed})`, async () => {
      const random = new Random(seed);
      const prepare = (machine: AgentMachine): unknown => (machine.delayMs = () => random.pick([20, 200, 900]));
      const { ais, machines, holders, run, kill } = await threeNodes({
        file: fileOf({}, { takeoverDelay: 12_000 }, seed % 2 === 0 ? UNFENCED : {}),
        prepare,
      });
      for (let round = 0; round < 6; round++) {
        const id = random.pick([...holders(), ...NODES]);
        const machine = machines.get(id)!;
        const kind = random.pick(['kill', 'cut', 'crash', 'start'] as const);
        if (kind === 'kill') kill(id);
        if (kind === 'cut')
          ais.cluster.partition(
            [id],
            NODES.filter((other) => other !== id),
          );
        if (kind === 'start')
          machine.fault = (action) => (action === 'start' ? random.pick([1, 'hang'] as const) : undefined);
        if (kind === 'crash' || kind === 'start') machine.active.clear();
        await run(random.pick([100, 1000, 5000, 20_000]));
        machine.fault = () => undefined;
        ais.cluster.partition(NODES);
        if (kind === 'kill') ais.cluster.start(id);
        await run(random.pick([100, 3000]));
      }
      await run(30_000);
      expect(holders()).to.have.length(1);
    });
  }

  it('leave the configuration of other components as it was', () => {
    const file = { applications: { app: { nodes: ['1'], components: { a: { command: '/a' } } } } };
    const configuration = readConfiguration(JSON.stringify(file), 'amf.json');
    expect(configuration.takeoverDelay).to.equal(0);
    expect(JSON.stringify(configuration)).not.to.match(/agent|parameters|monitor/);
  });

  for (const [settings, problem] of [
    [{ agent: 'nginx' }, /amf.json:1: component "a": "nginx" is not a resource agent/],
    [{ agent: 'systemd:nginx' }, /only an OCF agent has parameters/],
    [{ agent: undefined, command: '/a' }, /parameters needs an agent/],
    [{ user: 'www' }, /it has an agent and user/],
    [{ category: 'sa_aware' }, /must be local/],
  ] as const) {
    it(`reject ${JSON.stringify(settings)}`, () => {
      expect(() => readConfiguration(fileOf(settings), 'amf.json')).to.throw(problem);
    });
  }
});
