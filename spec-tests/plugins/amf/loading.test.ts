import { expect } from 'chai';
import { B_01_01, type Capabilities, type Workers } from 'chorale/sdk';
import { runTask } from '../../../core/base/workers.js';
import amfPlugin, { AmfLibrary, type AmfTree } from '../../../plugins/amf/index.js';
import { AisCluster } from '../ais/cluster.js';
import { AmfMachine } from './machine.js';

const file = (name: string): string =>
  JSON.stringify({ applications: { [name]: { nodes: ['elsewhere'], components: { w: { command: 'w' } } } } });

/** Three nodes with the application `first`. The worker thread of node 2 can be held up, or made to fail. */
async function threeNodes({ start = [1, 2, 3] } = {}) {
  const thread = { isHeld: false, fails: false, waiting: [] as (() => void)[] };
  const workers: Capabilities[string] = (user): Workers => ({
    run: (task, input, done) => {
      const finish = (): void =>
        user.run('a task', () => done(thread.fails ? { failure: 'no memory' } : runTask(task, input)));
      if (thread.isHeld) thread.waiting.push(finish);
      else queueMicrotask(finish);
    },
  });
  const ais = await AisCluster.of([1, 2, 3], [amfPlugin], {
    start,
    capabilities: (node, { cluster }) => ({
      ...new AmfMachine(node, () => cluster, file('first')).boot(),
      ...(node === 2 && { workers }),
    }),
  });
  await ais.quiet();
  const on = (node: number) =>
    ais.settled(
      new AmfLibrary(ais.cluster.program(node), undefined).initialize({}, B_01_01, { dispatch: 'automatic' }),
    );
  const applications = async (...nodes: number[]): Promise<string[]> => {
    await ais.quiet();
    const names: string[] = [];
    for (const node of nodes) {
      const tree = (await ais.settled((await on(node)).tree())) as AmfTree;
      names.push(tree.applications[0]!.name.slice('safApp='.length));
    }
    return names;
  };
  const release = (): void => {
    thread.isHeld = false;
    for (const finish of thread.waiting.splice(0)) finish();
  };
  return { ais, amf: await on(1), thread, release, applications };
}

describe('AMF: loading a configuration', () => {
  it('waits for the worker threads of all members, also of one that joins, and keeps the order of loads', async () => {
    const { ais, amf, thread, release, applications } = await threeNodes({ start: [1, 2] });
    thread.isHeld = true;
    const loads = Promise.all(['second', 'third'].map((name) => amf.load(file(name), 'next.json')));
    expect(await applications(1, 2)).to.deep.equal(['first', 'first']);
    ais.cluster.start(3);
    await ais.cluster.formed(1, 2, 3);
    expect(await applications(1, 2, 3)).to.deep.equal(['first', 'first', 'first']);
    release();
    expect((await ais.settled(loads))[1]).to.include('safSi=second,safApp=second ends');
    expect(await applications(1, 2, 3)).to.deep.equal(['third', 'third', 'third']);
  });

  it('does not wait for a member that is lost', async () => {
    const { ais, amf, thread, applications } = await threeNodes();
    thread.isHeld = true;
    const load = amf.load(file('second'), 'next.json');
    await ais.quiet();
    ais.cluster.crash(2);
    await ais.settled(load);
    expect(await applications(1, 3)).to.deep.equal(['second', 'second']);
  });

  it("changes nothing when a member's thread fails", async () => {
    const { ais, amf, thread, applications } = await threeNodes();
    thread.fails = true;
    const { message } = await ais.error(() => amf.load(file('second'), 'next.json'));
    expect(message).to.equal('SA_AIS_ERR_NO_RESOURCES: cannot parse next.json: no memory');
    expect(await applications(1, 2, 3)).to.deep.equal(['first', 'first', 'first']);
  });
});
