import { randomUUID } from 'node:crypto';
import { expect } from 'chai';
import {
  DurableEngine,
  ReplicatedEngine,
  definePlugin,
  jsonCodec,
  local,
  ordered,
  type Branch,
  type PluginContext,
} from '../../../core/sdk/index.js';
import { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { JournalClient } from '../../core/replication/durable/journal-cluster.js';

interface Seat {
  readonly guest: string;
  note: string | number;
}

interface State {
  readonly seats: Map<string, Seat>;
  /** Only some variants use it. */
  count: number;
}

const SEATS = { id: 51, name: 'seats' };
const text = jsonCodec<string>();
const record = jsonCodec<Seat>();
const book = ordered(0, text, text);
const look = local(1, text, text);

/** The parts of the plugin that a test replaces. */
interface Variant {
  note?(context: PluginContext): string | number;
  reply?(state: State, context: PluginContext): string;
  looked?(seat: Seat, context: PluginContext): void;
  records?(state: State): Seat[];
  loaded?(seat: Seat): Seat;
  /** `count` follows the number of seats, and is not in the snapshot. */
  readonly count?: 'lost' | 'rebuilt';
}

function seatsPlugin(Base: typeof ReplicatedEngine<State>, variant: Variant) {
  class SeatsEngine extends Base {
    constructor(context: PluginContext) {
      super(context, SEATS, { seats: new Map(), count: 0 });
      this.serve(book, (guest) => {
        this.state.seats.set(guest, { guest, note: variant.note?.(context) ?? 'window' });
        if (variant.count !== undefined) this.state.count++;
        return variant.reply?.(this.state, context) ?? guest;
      });
      this.serveLocal(look, (guest) => {
        variant.looked?.(this.state.seats.get(guest)!, context);
        return guest;
      });
    }

    protected stage(): State {
      return { seats: new Map(), count: 0 };
    }

    protected snapshot(state: State): Uint8Array[] {
      return (variant.records?.(state) ?? [...state.seats.values()]).map((seat) => record.encode(seat));
    }

    protected load(stage: State, bytes: Uint8Array): void {
      const seat = record.decode(bytes);
      stage.seats.set(seat.guest, variant.loaded?.(seat) ?? seat);
      if (variant.count === 'rebuilt') stage.count++;
    }

    protected merge(branches: readonly Branch<State>[]): State {
      return branches[0]!.state;
    }

    protected ownersGone(): void {}
  }
  const create = (context: PluginContext) => new SeatsEngine(context);
  return definePlugin({ name: 'seats', version: '1.0.0', sdk: 1, service: SEATS, create });
}

const byGuest = ({ seats }: State): Seat[] => [...seats.values()].sort((a, b) => a.guest.localeCompare(b.guest));

const MISTAKES: Record<string, [Variant, RegExp]> = {
  'a random value': [{ note: () => Math.random() }, /operation 0 is not deterministic.*Math\.random/],
  'a UUID': [{ note: () => randomUUID() }, /operation 0 is not deterministic.*randomUUID/],
  'the time of day': [{ note: () => Date.now() }, /operation 0, which is not deterministic.*It uses Date/],
  "the node's id": [{ note: ({ nodeId }) => nodeId }, /not deterministic: .*note is \d on node \d, and \d on node \d/],
  'a local handler that writes': [
    { looked: (seat) => void (seat.note = 'seen') },
    /the local handler of operation 1 has changed the replicated state on node 1 alone/,
  ],
  'a timer that writes': [
    { looked: (seat, { clock }) => clock.timer(() => void (seat.note = 'late')).start(500) },
    /has changed the replicated state on node 1 alone: .*note is .late. now/,
  ],
  'a snapshot without a field': [
    { records: ({ seats }) => [...seats.keys()].map((guest) => ({ guest }) as Seat) },
    /the snapshot does not keep .*note/,
  ],
  'a load that drops a field': [{ loaded: ({ guest }) => ({ guest, note: '' }) }, /the snapshot does not keep .*note/],
  'a counter outside the snapshot': [{ count: 'lost' }, /the snapshot does not keep .*count/],
  'a snapshot that loses an order on which a reply depends': [
    { records: byGuest, note: () => 'aisle', reply: ({ seats }) => [...seats.keys()].join() },
    /does not keep the order of .*seats/,
  ],
};

const CORRECT: Record<string, Variant> = {
  'a plain plugin': {},
  'a reply that names its node': { reply: (_, { nodeId }) => `booked on node ${nodeId}` },
  'a sorted snapshot whose order nothing uses': { records: byGuest },
  'a field that load rebuilds': { count: 'rebuilt' },
};

for (const Base of [ReplicatedEngine, DurableEngine]) {
  describe(`an ordinary test of a ${Base.name} in the simulator`, () => {
    /** Resolves to the first line of the error, if there is one. */
    async function failureOf(variant: Variant, nodes = [1, 2, 3], restarted?: number): Promise<string | undefined> {
      const plugins = () => [seatsPlugin(Base as typeof ReplicatedEngine<State>, variant)];
      const cluster = new SimulatedCluster({ nodes, plugins });
      try {
        cluster.start();
        await cluster.formed(...nodes);
        const client = new JournalClient(cluster.node(1).connect(SEATS.name));
        for (const guest of ['Zoe', 'Ann', 'Max']) await cluster.settled(client.call(book, guest));
        await cluster.settled(client.call(look, 'Ann'));
        await cluster.run(1000);
        if (restarted === undefined) return undefined;
        cluster.crash(restarted);
        cluster.start(restarted);
        await cluster.formed(...nodes);
        await cluster.settled(client.call(book, 'Eve'));
        await cluster.run(1000);
        return undefined;
      } catch (error) {
        return (error as Error).message.split('\n')[0];
      } finally {
        cluster.close();
      }
    }

    for (const [name, [variant, message]] of Object.entries(MISTAKES))
      it(`fails with ${name}`, async () => expect(await failureOf(variant)).to.match(message));

    for (const name of ['a random value', 'a UUID', 'a local handler that writes', 'a snapshot without a field'])
      it(`fails with ${name}, on a single node too`, async () =>
        expect(await failureOf(MISTAKES[name]![0], [1])).to.match(MISTAKES[name]![1]));

    it('fails with a counter outside this.state, once a node has restarted', async () => {
      const counts = new WeakMap<PluginContext, number>();
      const note: Variant['note'] = (context) => counts.set(context, (counts.get(context) ?? 0) + 1).get(context)!;
      expect(await failureOf({ note }, [1, 2, 3], 3)).to.match(
        /note is \d on node 1, and \d on node 3.*Node 3 has loaded a snapshot/,
      );
    });

    for (const [name, variant] of Object.entries(CORRECT))
      it(`passes with ${name}`, async () => expect(await failureOf(variant)).to.equal(undefined));
  });
}
