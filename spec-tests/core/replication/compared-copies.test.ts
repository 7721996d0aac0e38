import { expect } from 'chai';
import { SERVICE_IDS, USER_SERVICE_IDS } from '../../../core/base/service-table.js';
import type { Steps } from '../../../core/base/turns.js';
import { repairState } from '../../../core/daemon/durable-repair.js';
import { inMemoryReplicaOf } from '../../../core/host/contract/in-memory-replica.js';
import { SIMULATED_STEPS } from '../../../core/host/turns/time-slice.js';
import {
  DurableEngine,
  ReplicatedEngine,
  definePlugin,
  jsonCodec,
  ordered,
  type Branch,
  type EngineIdentity,
  type Operation,
  type PluginContext,
} from '../../../core/sdk/index.js';
import { JournalCluster } from './durable/journal-cluster.js';
import { JOURNAL } from './durable/journal.js';
import { COMPARED_MS } from './durable/quota.js';

const SERVICE = { ...JOURNAL, id: USER_SERVICE_IDS.first };
const number = jsonCodec<number>();
/** `add` adds so many numbers. Only the reply of `first` depends on their order. */
const Numbers = {
  add: ordered(0, number, number),
  first: ordered(1, number, number),
};

type State = Set<number>;

function numbersPlugin(Base: typeof ReplicatedEngine<State>, identity: Partial<EngineIdentity>) {
  class NumbersEngine extends Base {
    constructor(context: PluginContext) {
      super(context, { ...SERVICE, requireQuorum: false, safe: false, ...identity }, new Set());
      this.serve(Numbers.add, (count) => {
        for (let left = count; left > 0; left--) this.state.add(this.state.size);
        return this.state.size;
      });
      this.serve(Numbers.first, () => [...this.state][0]!);
    }

    protected stage(): State {
      return new Set();
    }

    protected snapshot(state: State): Uint8Array[] {
      return [...state].map((one) => number.encode(one));
    }

    protected load(stage: State, record: Uint8Array): void {
      stage.add(number.decode(record));
    }

    protected merge(branches: readonly Branch<State>[]): State {
      return branches[0]!.state;
    }

    protected ownersGone(): void {}
  }
  const create = (context: PluginContext) => new NumbersEngine(context);
  return definePlugin({
    name: 'numbers',
    version: '1.0.0',
    sdk: 1,
    service: { ...SERVICE, id: identity.id ?? SERVICE.id },
    create,
  });
}

describe("the comparison of a plugin's copies", () => {
  let cluster: JournalCluster;
  afterEach(() => cluster.close());

  async function start(nodes: number[], Base: unknown, identity: Partial<EngineIdentity> = {}): Promise<void> {
    const plugin = numbersPlugin(Base as typeof ReplicatedEngine<State>, identity);
    cluster = new JournalCluster({ nodes, quorum: {}, checkServices: false, plugin: () => plugin });
    await cluster.together(...nodes);
    await ask(1, Numbers.add, 3);
    await cluster.run(COMPARED_MS);
  }

  function ask(node: number, operation: Operation<number, number>, request = 0): Promise<number | string> {
    const call = async (): Promise<number> => cluster.client(node).call(operation, request);
    return cluster.settled(call().catch((error: Error) => error.message));
  }

  function stateOf(node: number): State {
    return Reflect.get(cluster.engine(node), 'state') as unknown as State;
  }

  async function reorder(node: number): Promise<void> {
    stateOf(node).delete(0);
    stateOf(node).add(0);
    await ask(1, Numbers.add);
    await cluster.run(COMPARED_MS);
  }

  for (const Base of [DurableEngine, ReplicatedEngine]) {
    it(`stops a pair of a ${Base.name} whose records have different orders, before a reply differs`, async () => {
      await start([1, 2], Base);
      await reorder(2);
      for (const node of [1, 2]) expect(await ask(node, Numbers.first)).to.include('has diverged');
    });

    it(`outvotes a ${Base.name} whose records have another order`, async () => {
      await start([1, 2, 3], Base);
      await reorder(2);
      for (const node of [1, 3]) expect(await ask(node, Numbers.first)).to.equal(0);
      expect(await ask(2, Numbers.first)).to.include('has diverged');
    });
  }

  it('merges the copies of a manager, and warns if that does not help', async () => {
    let isStubborn = false;
    abstract class ManagerEngine extends ReplicatedEngine<State> {
      protected override activated(): void {
        if (isStubborn) this.state.add(-this.nodeId);
      }
    }
    const warnings = (): string =>
      inMemoryReplicaOf(cluster.engine(1))!
        .copies!.conditions.map(({ text }) => text)
        .join();
    const differ = async (): Promise<void> => {
      stateOf(1).add(100);
      await ask(1, Numbers.add);
      await cluster.run(3 * COMPARED_MS);
    };
    await start([1, 2, 3], ManagerEngine, { id: SERVICE_IDS.rgmanager });
    await differ();
    expect([await ask(1, Numbers.add), warnings()]).to.deep.equal([3, '']);
    isStubborn = true;
    await differ();
    expect(await ask(1, Numbers.add)).to.be.a('number');
    expect(warnings()).to.include('chorale plugin repair journal');
    isStubborn = false;
    await cluster.settled(repairState(cluster.node(1).host, SERVICE.name, {}));
    expect(warnings()).to.equal('');
    for (const node of [2, 3]) expect(stateOf(node)).to.deep.equal(stateOf(1));
  });

  for (const catchUp of [true, false]) {
    it(`lets other services go ahead during a long snapshot only with a catch-up: ${catchUp}`, async () => {
      const paused = new Set<boolean>();
      abstract class SlowEngine extends ReplicatedEngine<State> {
        protected override *stableSnapshotInSteps(state: State): Steps<Uint8Array[]> {
          let hasPaused = false;
          this.clock.timer(() => (hasPaused = true)).start(0);
          for (let step = 0; step < 10 * SIMULATED_STEPS; step++) yield;
          paused.add(hasPaused);
          return [...state].map((one) => number.encode(one));
        }
      }
      await start([1, 2], SlowEngine, { catchUp });
      expect([...paused]).to.deep.equal([catchUp]);
    });
  }
});
