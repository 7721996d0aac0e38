import { expect } from 'chai';
import { B_01_01, type Plugin, type ServiceRing } from 'chorale/sdk';
import type { SimulatedCluster } from 'chorale/testing';
import { Chunk, Hello } from '../../../core/replication/messages.proto.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { RegisterLibrary, registerPlugin, type Register, type RegisterEngine } from '../sdk/register.js';
import { seeds } from '../../support/effort.js';

const Fn = { HELLO: 3, CHUNK: 4 } as const;
const BIG = 'x'.repeat(100_000);
const BIG_KEYS = 10;
const SMALL = 'y'.repeat(100);
const SMALL_KEYS = 1000;
/** A holder with messages to repeat rules out a join. */
const RESENDS = { resends: true };

/** A cluster whose toy service holds a megabyte, and that counts the bytes of state that are sent. */
class LargeState {
  readonly engines = new Map<number, RegisterEngine>();
  readonly cluster: SimulatedCluster;
  readonly sent = { inSync: 0, afterSync: 0 };

  /** `hello`: fields that replace those of node 1's hello. */
  constructor(nodes: readonly number[], seed = 1, hello: Partial<Hello> = {}) {
    const plugins = (nodeId: number): Plugin[] => [this.plugin(nodeId === 1 ? hello : {})];
    this.cluster = new MinimalCluster({ nodes, plugins, seed });
  }

  async start(...nodes: number[]): Promise<Register> {
    this.cluster.start(...nodes);
    await this.cluster.formed(...nodes);
    const register = await this.client(nodes[0]!);
    for (let key = 0; key < BIG_KEYS; key++) await this.cluster.settled(register.put(`big ${key}`, BIG));
    Object.assign(this.sent, { inSync: 0, afterSync: 0 });
    return register;
  }

  client(nodeId: number): Promise<Register> {
    return this.cluster.settled(new RegisterLibrary(this.cluster.program(nodeId)).initialize({}, B_01_01));
  }

  /** Until the first state is sent after synchronization. */
  async catchingUp(): Promise<void> {
    const before = this.sent.afterSync;
    const deadline = this.cluster.now + 60_000;
    while (this.sent.afterSync === before && this.cluster.now < deadline) await this.cluster.run(1);
    expect(this.sent.afterSync).to.be.above(before);
  }

  /** The keys and versions that these nodes agree on, once they have caught up. */
  async agreed(...nodes: number[]): Promise<Map<string, number>> {
    await this.cluster.formed(...nodes);
    await this.cluster.until(() => nodes.every((node) => !this.engines.get(node)!.isTransferring), 'the catch-up');
    await this.cluster.run(100);
    const [first, ...others] = nodes.map((node) =>
      (this.engines.get(node)!.dump() as [string, string, number][]).map(([key, , version]) => [key, version] as const),
    );
    for (const other of others) expect(other).to.deep.equal(first);
    return new Map(first);
  }

  private plugin(hello: Partial<Hello>): Plugin {
    const plugin = registerPlugin((nodeId, engine) => this.engines.set(nodeId, engine));
    return {
      ...plugin,
      create: (context) => {
        const { ring } = context;
        const count = (chunk: Uint8Array): true => {
          const { records, join } = Chunk.decode(chunk);
          for (const { length } of join?.piece ? [join.piece.data] : records)
            this.sent[ring.synchronizing ? 'inSync' : 'afterSync'] += length;
          return true;
        };
        const unicast: ServiceRing['unicast'] = (node, fn, body) => ring.unicast!(node, fn, body) && count(body);
        const multicast: ServiceRing['multicast'] = (fn, parts, guarantee) => {
          if (fn === Fn.HELLO) parts = [Hello.encode({ ...Hello.decode(parts[0]!), ...hello })];
          return ring.multicast(fn, parts, guarantee) && (fn !== Fn.CHUNK || count(parts[0]!));
        };
        return plugin.create!({
          ...context,
          ring: Object.create(ring, { multicast: { value: multicast }, unicast: { value: unicast } }) as ServiceRing,
        });
      },
    };
  }
}

describe('the transfer of a large replicated state', () => {
  it('sends nothing when a node is lost', async () => {
    const all = new LargeState([1, 2, 3]);
    await all.start(1, 2, 3);
    all.cluster.crash(3);
    expect(await all.agreed(1, 2)).to.have.length(BIG_KEYS);
    expect(all.sent).to.deep.equal({ inSync: 0, afterSync: 0 });
  });

  it('sends one batch within synchronization after a death in the middle of a catch-up', async () => {
    const all = new LargeState([1, 2, 3, 4], 1, RESENDS);
    await all.start(1, 2, 3);
    all.cluster.start(4);
    await all.catchingUp();
    all.sent.inSync = 0;
    all.cluster.crash(2);
    expect(await all.agreed(1, 3, 4)).to.have.length(BIG_KEYS);
    expect(all.sent.inSync).to.be.within(1, 128 * 1024);
  });

  it('goes on after synchronization, and keeps the clients of a newcomer waiting', async () => {
    const all = new LargeState([1, 2, 3]);
    await all.start(1, 2);
    all.cluster.start(3);
    await all.catchingUp();
    const register = await all.client(3);
    const transferring = (): string[] =>
      all.cluster.node(3).status.services.flatMap(({ service, transferring }) => (transferring ? [service] : []));
    expect(transferring()).to.deep.equal(['register']);
    expect(await all.cluster.settled(register.get(`big ${BIG_KEYS - 1}`))).to.equal(BIG);
    expect(transferring()).to.deep.equal([]);
    expect(all.sent.inSync).to.equal(0);
    expect(all.sent.afterSync).to.be.closeTo(BIG_KEYS * BIG.length, 2000);
  });

  describe('at a merge', () => {
    /** Node 3 is apart, while `change` writes to both sides. */
    async function merged(change: (most: Register, one: Register) => Promise<unknown>[]): Promise<LargeState> {
      const all = new LargeState([1, 2, 3]);
      const { cluster } = all;
      const most = await all.start(1, 2, 3);
      await cluster.settled(Promise.all(Array.from({ length: SMALL_KEYS }, (_, at) => most.put(`small ${at}`, SMALL))));
      cluster.partition([1, 2], [3]);
      await all.agreed(1, 2);
      await all.agreed(3);
      await cluster.settled(Promise.all(change(most, await all.client(3))));
      cluster.partition([1, 2, 3]);
      return all;
    }

    it('sends no records if the sides are equal', async () => {
      const all = await merged(() => []);
      expect(await all.agreed(1, 2, 3)).to.have.length(BIG_KEYS + SMALL_KEYS);
      expect(all.sent).to.deep.equal({ inSync: 0, afterSync: 0 });
    });

    it('sends little more than what each side has changed', async () => {
      const all = await merged((most, one) => [most.put('small 500', 'most'), one.put('new', 'one')]);
      expect(await all.agreed(1, 2, 3)).to.have.length(BIG_KEYS + SMALL_KEYS + 1);
      expect(all.sent.afterSync).to.be.within(1, 100_000);
      const [one, ...others] = [1, 2, 3].map((node) => all.engines.get(node)!.dump() as string[][]);
      for (const other of others) expect(other).to.deep.equal(one);
      expect(one!.filter(([, value]) => value !== BIG && value !== SMALL).map(([, value]) => value)).to.deep.equal([
        'most',
        'one',
      ]);
    });

    for (const node of [1, 2]) {
      it(`loses nothing when node ${node} is killed in the middle`, async () => {
        const all = await merged((most, one) => [most.put('big 0', BIG.toUpperCase()), one.put('new', BIG.repeat(4))]);
        await all.catchingUp();
        all.cluster.crash(node);
        expect(await all.agreed(3 - node, 3)).to.have.length(BIG_KEYS + SMALL_KEYS + 1);
        expect(all.sent.inSync).to.equal(0);
        expect(await all.cluster.settled((await all.client(3)).get('big 0'))).to.equal(BIG.toUpperCase());
      });
    }
  });

  for (const [fate, end] of Object.entries({
    'is killed': (all: LargeState, node: number) => all.cluster.crash(node),
    'unloads the service': (all: LargeState, node: number) => all.cluster.node(node).host.unload('register'),
  })) {
    for (const node of [1, 2]) {
      it(`is finished when node ${node} ${fate} in the middle`, async () => {
        const all = new LargeState([1, 2, 3]);
        await all.start(1, 2);
        all.cluster.start(3);
        await all.catchingUp();
        end(all, node);
        const register = await all.client(3);
        await all.cluster.settled(register.put('after', ''));
        expect(all.engines.get(3)!.dump()).to.have.length(BIG_KEYS + 1);
      });
    }
  }

  for (const seed of seeds(64)) {
    it(`does each operation once and in its client's order while catch-ups are interrupted (seed ${seed})`, async () => {
      const all = new LargeState([1, 2, 3], seed, seed % 2 === 0 ? RESENDS : {});
      const { cluster } = all;
      const random = new Random(seed, 'interruptions');
      const register = await all.start(1, 2);
      const puts: Promise<{ version: number }>[] = [];
      // A burst that is still queued when the ring changes.
      const burst = (): void => {
        for (let i = 0; i < 40; i++) puts.push(register.put(`key ${puts.length}`, 'y'.repeat(4000)));
      };
      for (let round = 0; round < 3; round++) {
        cluster.start(3);
        await cluster.until(() => cluster.node(1).status.members.length === 3, 'node 3');
        await all.agreed(1, 2, 3);
        burst();
        await cluster.run(0.1);
        cluster.crash(3);
        cluster.start(3);
        await all.catchingUp();
        await cluster.run(random.below(4));
        burst();
        cluster.crash(3);
        await cluster.formed(1, 2);
      }
      const versions = (await cluster.settled(Promise.all(puts))).map(({ version }) => version);
      expect(versions).to.deep.equal([...versions].sort((a, b) => a - b));
      const agreed = await all.agreed(1, 2);
      expect(versions.map((_, at) => agreed.get(`key ${at}`))).to.deep.equal(versions);
    });
  }
});
