import { expect } from 'chai';
import { awaitFencing, parseDlmRequest } from '../../../plugins/fence/cli/dlm.js';
import { FenceCluster } from './cluster.js';

interface Agent {
  hasEnded: boolean;
  readonly said: string[];
  ended(): Promise<void>;
}

/** Runs dlm_controld's agent on node 1, for a failure of node 3 that is later than all events so far. */
async function startAgent(world: FenceCluster, since?: Date): Promise<Agent> {
  const client = await world.client(1);
  const last = Math.max(0, ...world.engine(1).history.map(({ timeMs }) => timeMs));
  const { clock } = world.cluster.program(1);
  const sleep = (ms: number): Promise<void> => new Promise((resolve) => clock.timer(resolve).start(ms));
  const progress = (text: string): void => void agent.said.push(text);
  const work = awaitFencing(client, { nodeId: 3, since: since ?? new Date(last + 1) }, { sleep, progress });
  const agent: Agent = { hasEnded: false, said: [], ended: () => world.cluster.settled(work) };
  void work.then(() => (agent.hasEnded = true));
  return agent;
}

async function fail(world: FenceCluster): Promise<void> {
  world.freeze(3);
  await world.cluster.formed(1, 2);
  await world.cluster.run(100);
}

describe("fence: dlm_controld's agent", () => {
  it('waits for the delay and through failed attempts, and causes no second fencing', async () => {
    const world = await FenceCluster.started({ daemon: { post_fail_delay: '10' } });
    world.behaviour = () => 'fails';
    await fail(world);
    const agent = await startAgent(world);
    await world.cluster.run(9000);
    expect(world.switches).to.have.length(0);
    await world.cluster.run(5000);
    expect([world.switches.length, agent.hasEnded]).to.deep.equal([2, false]);
    world.behaviour = () => 'works';
    await agent.ended();
    expect([world.switches.length, world.up.has(3)]).to.deep.equal([3, false]);
    expect(agent.said).to.deep.equal(['waiting until n3 is fenced: see "chorale fence status"']);
  });

  it('accepts a fencing that has ended, also when the node is back, but not for a later failure', async () => {
    const world = await FenceCluster.started();
    await fail(world);
    await (await startAgent(world)).ended();
    world.start(3);
    await world.until(() => world.engine(3).mayStartWork, 'its return');
    await (await startAgent(world, new Date(0))).ended();
    expect(world.switches).to.have.length(1);
    await (await startAgent(world)).ended();
    expect([world.switches.length, world.up.has(3)]).to.deep.equal([2, false]);
  });

  it('repeats its request for a member whose dlm_controld has died', async () => {
    const world = await FenceCluster.started();
    world.behaviour = ({ action }) => (action === 'reboot' ? 'fails' : 'works');
    const agent = await startAgent(world);
    await world.cluster.run(7000);
    expect([world.switches.length, agent.hasEnded]).to.deep.equal([3, false]);
    world.behaviour = () => 'works';
    await agent.ended();
    expect(world.up.has(3)).to.equal(false);
  });

  for (const hasLockspace of [false, true]) {
    it(`${hasLockspace ? 'keeps waiting' : 'ends'} when the node rejoins ${hasLockspace ? 'with' : 'without'} a lockspace`, async () => {
      const world = await FenceCluster.started({ daemon: { post_fail_delay: '-1' } });
      await fail(world);
      const agent = await startAgent(world);
      if (hasLockspace) world.lockspaces.add(3);
      world.powerOff(3);
      world.start(3);
      await world.cluster.formed(1, 2, 3);
      await world.cluster.run(2000);
      expect([world.switches.length, agent.hasEnded]).to.deep.equal([0, !hasLockspace]);
    });
  }

  it('waits for quorum', async () => {
    const world = await FenceCluster.started();
    world.powerOff(2);
    world.freeze(3);
    await world.cluster.formed(1);
    const agent = await startAgent(world);
    await world.cluster.run(2000);
    expect(agent.said).to.deep.equal(['waiting for quorum, to fence node 3']);
    world.start(2);
    await agent.ended();
    expect(world.up.has(3)).to.equal(false);
  });

  it("reads dlm_controld's lines, and refuses to guess", () => {
    expect(parseDlmRequest('other=1\nnode=3\nfail_time=17\n')).to.deep.equal({ nodeId: 3, since: new Date(17_000) });
    expect(() => parseDlmRequest('node=n3\nfail_time=17\n')).to.throw('a line "node="');
    expect(() => parseDlmRequest('node=3\n')).to.throw('a line "fail_time="');
    expect(() => parseDlmRequest('node=3\naction=on\n')).to.throw('unfence_all');
  });
});
