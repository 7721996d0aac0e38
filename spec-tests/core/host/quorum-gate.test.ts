import { expect } from 'chai';
import { definePlugin } from 'chorale/sdk';
import { ProgramSupervisor, QuorumGate, type Processes } from 'chorale/sdk/engine';
import { SimulatedCluster, SimulatedProcesses } from 'chorale/testing';

describe('a quorum gate that retires', () => {
  let cluster: SimulatedCluster;
  afterEach(() => cluster.close());

  /** The stop command of the second program never ends. */
  async function retiring() {
    const processes = new SimulatedProcesses();
    const state = { quorate: true, isDone: false };
    const service = { id: 60, name: 'work' };
    let gate!: QuorumGate;
    let programs!: ProgramSupervisor;
    const plugin = definePlugin({
      name: 'work',
      version: '1',
      sdk: 1,
      service,
      requires: ['processes'],
      create: (context) => {
        const { clock, log } = context;
        programs = new ProgramSupervisor(context.capability<Processes>('processes'), clock, log, () => expect.fail());
        gate = new QuorumGate({
          clock,
          quorum: state,
          isServing: () => true,
          isMember: () => true,
          announce: () => undefined,
          killAll: (gone) => programs.killAll(gone),
          stopAll: (done) => programs.stopAll(done),
        });
        return { ...service, priority: 10, version: 0, messages: [] };
      },
    });
    cluster = new SimulatedCluster({
      nodes: [1],
      plugins: () => [plugin],
      capabilities: () => ({ processes: processes.capability }),
    });
    cluster.start();
    await cluster.formed(1);
    gate.announced(true, 1);
    const timeouts = { startTimeoutMs: 1000, stopTimeoutMs: 1000, cleanupTimeoutMs: 1000 };
    const common = {
      ...timeouts,
      command: ['/run'],
      startCommand: [],
      cleanupCommand: [],
      reportsReady: false,
      options: {},
    };
    programs.start({ ...common, name: 'first', stopCommand: [] }, 1, () => true);
    programs.start({ ...common, name: 'second', stopCommand: ['/stop'] }, 2, () => true);
    await cluster.run(10);
    gate.retire(() => (state.isDone = true));
    await cluster.run(500);
    expect([gate.isOpen, processes.running.length]).to.deep.equal([false, 3]);
    return { state, signals: () => processes.started.slice(0, 2).map(({ signals }) => signals[0]) };
  }

  it('stops the programs in reverse order, and kills one only after its timeout', async () => {
    const { state, signals } = await retiring();
    await cluster.until(() => state.isDone, 'the end');
    expect(signals()).to.deep.equal(['SIGTERM', 'SIGKILL']);
  });

  it('kills them when quorum is lost', async () => {
    const { state, signals } = await retiring();
    state.quorate = false;
    await cluster.until(() => state.isDone, 'the end', 200);
    expect(signals()).to.deep.equal(['SIGKILL', 'SIGKILL']);
  });
});
