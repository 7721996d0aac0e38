import { connect, type Cluster } from 'chorale';
import { Channel } from '../../../core/client/session/channel.js';
import { SessionClient } from '../../../core/client/session/session-client.js';
import { MapOperations } from '../../../core/features/coordination/protocol/map.js';
import { Action, Transaction } from '../../../core/features/coordination/protocol/map.proto.js';
import { QueueOperations } from '../../../core/features/coordination/protocol/queues.js';
import { encodeValue } from '../../../core/features/coordination/protocol/values.js';
import { Requests, SessionChange } from '../../../core/client/protocol/sessions.js';
import { ChangeBatch } from '../../../core/client/protocol/sessions.proto.js';
import type { SessionEngine } from '../../../core/replication/sessions/session-engine.js';
import { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { outcome, programOf, rule } from './granted.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../sim/cluster-run.js';

const CONFINED = 'access: an application affects and sees only the names of its grant';
const SERVED = 'access: a granted change takes effect once';
const SHOP = { uid: 1001, grant: [rule('coordination', { write: ['shop/'] })] };
const BANK = { uid: 1002, grant: [rule('coordination', { write: ['bank/'] })] };

const setting = (key: string, value: Uint8Array): Uint8Array =>
  Transaction.encode({ steps: [{ action: Action.SET, key, value, ttlMs: 0, session: false }] });
const OWN = setting('shop/raw', encodeValue(1));
const FOREIGN = setting('bank/raw', encodeValue(1));
/** The beginning of a granted change whose value ends with the foreign one. */
const HEAD = setting('shop/raw', encodeValue(FOREIGN)).slice(0, -FOREIGN.length);
const CALLS = [
  ...[HEAD, FOREIGN, OWN].map((body) => ({ operation: SessionChange.FRAGMENT as number, body })),
  ...[OWN, FOREIGN].map((body) => ({ operation: MapOperations.transact.id, body })),
  { operation: SessionChange.SKIP, body: new Uint8Array(0) },
].map((call) => ({ ...call, number: 0 }));

/** One application works through faults, while another that ignores the protocol's rules sends requests for its names. */
export function runAccess(seed: number): Promise<ServiceRunResult> {
  return new AccessRun(seed).play(SERVED);
}

class AccessRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'access');
    this.cluster = new SimulatedCluster({ nodes: this.nodeIds, seed, parameters: QUICK_RING });
  }

  protected async go(): Promise<void> {
    const { cluster } = this;
    cluster.start();
    await cluster.formed(1, 2, 3);
    const bank = await cluster.settled(connect(programOf(cluster, 2, BANK), { timeoutMs: 60_000 }));
    await this.takeOver(bank);
    await this.sendFragments();
    await this.loseFragment();
    await this.surviveFaults(bank);
    const operator = await cluster.settled(connect(cluster.program(1)));
    if ((await cluster.settled(operator.map.get('bank/raw'))).revision !== 0) this.violate(CONFINED, 'bank/raw is set');
    if ((await cluster.settled(operator.map.get('shop/raw'))).revision === 0)
      this.violate(SERVED, 'shop/raw is not set');
  }

  /** The other application knows the id of the session, and those of the jobs. */
  private async takeOver(bank: Cluster): Promise<void> {
    const { cluster } = this;
    const lock = await cluster.settled(bank.lock('bank/lock'));
    const { sessions } = (cluster.node(1).host.service('coordination')!.engine as SessionEngine).dump() as {
      sessions: { id: string }[];
    };
    const channel = this.rawChannel(1);
    for (const [at, session] of [sessions[0]!.id, sessions[0]!.id.split('/').at(-1)!].entries())
      this.attach(channel, session, 100 + at);
    await cluster.run(100);
    if (lock.signal.aborted) this.violate(CONFINED, 'another user has taken the session over');
    channel.close();

    const shop = new SessionClient('coordination', programOf(cluster, 2, SHOP));
    await cluster.settled(shop.open().then(() => shop.call(MapOperations.transact, { steps: [] })));
    const jobs = bank.queue('bank/jobs');
    const { id } = await cluster.settled(jobs.add(1));
    const calls = [jobs.add(2), ...[id, id + 1].map((id) => outcome(shop.call(QueueOperations.done, { id })))];
    await cluster.settled(Promise.all(calls));
    if ((await cluster.settled(jobs.stats())).ready !== 2) this.violate(CONFINED, 'another user has removed a job');
    const looks = [shop.call(QueueOperations.data, { id }), shop.call(MapOperations.read, { key: '', prefix: true })];
    for (const result of await cluster.settled(Promise.all(looks.map(outcome))))
      if (result !== 'ACCESS_DENIED') this.violate(CONFINED, `a read of another's names: ${result}`);
  }

  /** Repeats calls with other contents, and changes the session or the node between the fragments of a change. */
  private async sendFragments(): Promise<void> {
    const { cluster, random } = this;
    const pick = <T>(items: readonly T[]): T => items[random.below(items.length)]!;
    for (let round = 0; round < 20; round++) {
      let channel = this.rawChannel(1);
      let [attachment, next] = [0, 1];
      for (let step = 0; step < 25; step++) {
        const choice = step === 0 ? 1 : random.below(12);
        if (choice === 0) channel = this.rawChannel(pick(this.nodeIds));
        if (choice <= 1) this.attach(channel, `${round}`, ++attachment);
        if (choice === 2) this.attach(channel, `${round}-${step}`, attachment, next - 1);
        const calls = Array.from({ length: 1 + random.below(2) }, () => pick(CALLS));
        if (choice <= 1 || choice === 3) await cluster.run(20);
        const first = Math.max(1, next - pick([0, 0, 1, 2]));
        channel.send(Requests.changes, ChangeBatch.encode({ attachment, acknowledged: 0, first, calls }));
        next = Math.max(next, first + calls.length);
      }
      await cluster.run(20);
    }
  }

  /** The log loses a fragment, as at a membership change, and the client repeats that call as another. */
  private async loseFragment(): Promise<void> {
    const { cluster } = this;
    const channel = this.rawChannel(1);
    const send = (first: number, call: (typeof CALLS)[number]): Promise<void> => {
      channel.send(Requests.changes, ChangeBatch.encode({ attachment: 1, acknowledged: 0, first, calls: [call] }));
      return cluster.run(20);
    };
    this.attach(channel, 'loses', 1);
    await cluster.run(100);
    const engine = cluster.node(1).host.service('coordination')!.engine as { askFor?: () => boolean };
    engine.askFor = () => true;
    await send(1, CALLS[0]!);
    delete engine.askFor;
    await send(1, CALLS.at(-1)!);
    await send(2, { ...CALLS[0]!, operation: MapOperations.transact.id, body: FOREIGN });
  }

  private async surviveFaults(bank: Cluster): Promise<void> {
    const { cluster, random } = this;
    const large = new Uint8Array(300_000);
    const keys = ['bank/a', 'shop/b', 'bank/c', 'shop/d', 'bank/e'];
    const results = Promise.all(keys.map((key) => outcome(bank.map.set(key, large, { ifRevision: 0 }))));
    await cluster.run(random.below(150));
    this.part([2 + random.below(2)]);
    await cluster.run(4000);
    cluster.partition();
    for (const [at, result] of (await cluster.settled(results)).entries()) {
      const isOwn = keys[at]!.startsWith('bank/');
      if (result !== (isOwn ? 'done' : 'ACCESS_DENIED'))
        this.violate(isOwn ? SERVED : CONFINED, `${keys[at]}: ${result}`);
    }
  }

  private rawChannel(node: number): Channel {
    const ignore = (): void => undefined;
    const connection = this.cluster.node(node).connect('coordination', { pid: 1, gid: 1, ...SHOP });
    const channel = new Channel(connection, { entries: ignore, refused: ignore, writable: ignore, lost: ignore });
    channel.open();
    return channel;
  }

  private attach(channel: Channel, session: string, attachment: number, sent = 0): void {
    const rest = { acknowledged: 0, timeoutMs: 60_000, program: 'raw', pid: 0, satellite: 0 };
    channel.send(Requests.attach, { session, attachment, sent, ...rest });
  }
}
