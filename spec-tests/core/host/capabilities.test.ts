import { expect } from 'chai';
import { definePlugin, type PluginContext, type Processes } from 'chorale/sdk';
import { SimulatedCluster, SimulatedProcesses } from 'chorale/testing';

const SERVICE = { id: 61, name: 'runner' };

/** A plugin that runs a program and does this when it is told of it. */
function runner(told: () => void) {
  const create = ({ capability }: PluginContext) => ({
    ...SERVICE,
    priority: 1,
    version: 0,
    messages: [],
    start: () => void capability<Processes>('processes').start({ program: 'x' }, told),
  });
  return definePlugin({ name: 'runner', version: '1', sdk: 1, service: SERVICE, requires: ['processes'], create });
}

describe('what a node provides to plugins', () => {
  it('is refused by name where the node has none of it', () => {
    const cluster = new SimulatedCluster({ nodes: [1], plugins: () => [runner(() => undefined)] });
    expect(() => cluster.start()).to.throw(/plugin runner requires "processes", which this node does not provide/);
  });

  it('ends with a node that is gone at once, as one that others have killed', async () => {
    const processes = new SimulatedProcesses();
    const cluster = new SimulatedCluster({
      nodes: [1],
      plugins: () => [runner(() => undefined)],
      capabilities: () => ({ processes: processes.capability }),
    });
    cluster.start();
    await cluster.run(100);
    expect(processes.running).to.have.length(1);
    cluster.crash(1);
    expect(processes.running).to.have.length(0);
  });

  it('ends with an engine that throws when it is told something', async () => {
    const processes = new SimulatedProcesses();
    const clumsy = runner(() => {
      throw new Error('clumsy');
    });
    const cluster = new SimulatedCluster({
      nodes: [1],
      plugins: () => [clumsy],
      capabilities: () => ({ processes: processes.capability }),
    });
    cluster.start();
    const failure = await cluster.run(100).then(String, String);
    expect(failure).to.match(/bug in plugin runner.*clumsy/);
    expect(processes.started).to.have.length(1);
    expect(processes.running).to.have.length(0);
  });
});
