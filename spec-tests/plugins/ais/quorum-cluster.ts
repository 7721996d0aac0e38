import { B_01_01, DispatchFlags, SA_TIME_END as END, type SaError } from 'chorale/sdk';
import { Random } from '../../../core/sdk/testing/random.js';
import type { SimulatedProgram } from '../../../core/sdk/testing/program.js';
import ckptPlugin, { CkptLibrary, CreationFlags } from '../../../plugins/ckpt/index.js';
import evtPlugin, { EvtLibrary, SA_EVT_EVENTID_LOST, type EvtCallbacks } from '../../../plugins/evt/index.js';
import lckPlugin, { LckLibrary, LockMode, LockStatus } from '../../../plugins/lck/index.js';
import msgPlugin, { MsgLibrary, OpenFlags, CreationFlags as QueueFlags } from '../../../plugins/msg/index.js';
import { RuleCluster, type RuleClusterOptions } from '../../core/host/authority/rule-cluster.js';
import { wrapEngine } from '../../support/wrap-engine.js';

export const AisProperty = {
  ONE_HOLDER: 'AIS quorum: an exclusive lock has one holder',
  WRITES: 'AIS quorum: no acknowledged write is lost',
  MESSAGES: 'AIS quorum: no persistent message is lost',
  EVENTS: 'AIS quorum: a subscriber that has missed events is told',
  REJOINS: 'AIS quorum: a node that was left out joins without a merge',
  SERVES: 'AIS quorum: the services recover',
} as const;

const ALL_FLAGS = 7;
/** More than synchronization transfers. */
const LARGE_BYTES = 150_000;
const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

/** A cluster with `ais.require_quorum`. Each node has programs for the four services, which initialize again after an error. */
export class AisQuorumCluster extends RuleCluster {
  /** The number of times that CKPT has merged states. */
  readonly merges: { count: number };
  writeCount = 0;
  /** By node: the last number that its section has acknowledged. */
  private readonly acknowledged = new Map<number, number>();
  private readonly sent: string[] = [];
  private readonly received = new Set<string>();
  /** By publisher: the number of the last event that it has begun to publish. */
  private readonly published = new Map<number, number>();
  private lockHolder: { readonly node: number; readonly isAlive: () => boolean } | undefined;
  private grants = 0;
  private counter = 0;
  private readonly current = new Map<number, SimulatedProgram>();
  private readonly random: Random;
  private readonly creationFlags: number;
  private readonly ballastBytes: number;

  constructor(options: RuleClusterOptions) {
    const merges = { count: 0 };
    const ckpt = wrapEngine(ckptPlugin, (context, create) => {
      const engine = create(context);
      const merge = Reflect.get(engine, 'mergeInSteps') as (branches: unknown) => unknown;
      return Object.assign(engine, { mergeInSteps: (all: unknown) => (merges.count++, merge.call(engine, all)) });
    });
    const plugins = [ckpt, evtPlugin, lckPlugin, msgPlugin];
    super({ ...options, plugins: () => plugins, keys: { 'ais.require_quorum': 'yes' } });
    this.merges = merges;
    this.random = new Random(options.seed ?? 1, 'programs');
    this.creationFlags = this.random.pick([CreationFlags.WR_ALL_REPLICAS, CreationFlags.WR_ACTIVE_REPLICA]);
    this.ballastBytes = this.random.pick([0, LARGE_BYTES]);
  }

  override async recover(): Promise<void> {
    const { simulated, nodeIds, grants } = this;
    this.split([]);
    this.resume();
    this.start(...nodeIds);
    await simulated.formed(...nodeIds);
    // The voters follow the members, and the devices register.
    await simulated.run(2500);
    const [{ counter }, sent] = [this, [...this.sent]];
    const writes = (node: number): boolean => (this.acknowledged.get(node) ?? 0) > counter;
    await simulated.until(() => nodeIds.every(writes), 'writes on all nodes');
    await simulated.until(() => this.grants > grants, 'a grant');
    await simulated.until(() => this.sent.slice(sent.length).some((id) => this.received.has(id)), 'a message');
    await simulated.run(500);
    const lost = sent.filter((id) => !this.received.has(id));
    if (lost.length > 0) this.violate(AisProperty.MESSAGES, `${lost.join()} never arrived`);
  }

  protected override work(node: number, program: SimulatedProgram): void {
    this.current.set(node, program);
    const isAlive = (): boolean => this.current.get(node) === program && this.running.includes(node);
    const pause = (maxMs: number): Promise<void> =>
      new Promise((resolve) => program.clock.timer(resolve).start(this.random.uniform(0, maxMs)));
    const repeat = async (work: (program: Program) => Promise<void>): Promise<void> => {
      for (; isAlive(); await pause(1000)) {
        const handles: { finalize(): Promise<void> }[] = [];
        await work
          .call(this, { node, bindings: program, isAlive, pause, own: (handle) => (handles.push(handle), handle) })
          .catch((error: Error) => error.name === 'SaError' || this.violate(AisProperty.SERVES, String(error)));
        for (const handle of handles) handle.finalize().catch(() => undefined);
      }
    };
    for (const work of [this.write, this.lock, this.send, this.receive, this.publish, this.subscribe])
      void repeat(work);
  }

  protected override ended(node: number): void {
    this.current.delete(node);
    super.ended(node);
  }

  private async write({ node, bindings, own, pause }: Program): Promise<void> {
    const ckpt = own(await new CkptLibrary(bindings).initialize({}, B_01_01));
    const sizes = { checkpointSize: 2 * LARGE_BYTES, maxSections: 8, maxSectionSize: LARGE_BYTES, maxSectionIdSize: 8 };
    const attributes = { ...sizes, creationFlags: this.creationFlags, retentionDuration: END };
    const checkpoint = await ckpt.checkpointOpen('numbers', attributes, ALL_FLAGS, END);
    const create = (sectionId: string, data: string) =>
      checkpoint.sectionCreate({ sectionId }, data).catch(except('EXIST'));
    if (node === 1 && !this.acknowledged.has(1)) await create('ballast', 'x'.repeat(this.ballastBytes));
    await create(`${node}`, '0');
    for (; ; await pause(100)) {
      const expected = [...this.acknowledged];
      const ids = expected.map(([writer]) => ({ sectionId: `${writer}` }));
      const data = ids.length === 0 ? [] : await checkpoint.read(ids).catch(except('NOT_EXIST'));
      for (const [at, [writer, least]] of expected.entries()) {
        const found = data === undefined ? 0 : Number(textOf(data[at]!));
        // A node that is cut off may read its own replica until it notices that.
        if (found < least && (writer === node || data === undefined))
          this.violate(AisProperty.WRITES, `node ${node} reads ${found} after node ${writer} wrote ${least}`);
      }
      await pause(1400);
      const number = ++this.counter;
      await checkpoint.sectionOverwrite(`${node}`, `${number}`);
      this.writeCount++;
      this.acknowledged.set(node, number);
    }
  }

  private async lock({ node, bindings, own, pause, isAlive }: Program): Promise<void> {
    const self = { node, isAlive };
    let isLost = false;
    const release = (): void => void (this.lockHolder === self && (this.lockHolder = undefined));
    const lck = own(await new LckLibrary(bindings).initialize({ lockStripped: release }, B_01_01));
    lck.dispatch(DispatchFlags.BLOCKING).catch(() => ((isLost = true), release()));
    const resource = await lck.resourceOpen('printer', 1, END);
    for (;;) {
      const { lockId, lockStatus } = await resource.lock(LockMode.EX, 0, 0n, END);
      if (lockStatus !== LockStatus.GRANTED || isLost) return;
      if (this.lockHolder?.isAlive() === true)
        this.violate(AisProperty.ONE_HOLDER, `nodes ${this.lockHolder.node} and ${node} hold it`);
      this.lockHolder = self;
      this.grants++;
      await pause(this.random.pick([500, 500, 15_000]));
      release();
      await lck.resourceUnlock(lockId, END);
    }
  }

  private async send({ node, bindings, own, pause }: Program): Promise<void> {
    const msg = own(await new MsgLibrary(bindings).initialize({}, B_01_01));
    for (; ; await pause(2000)) {
      const id = `${node}/${++this.counter}`;
      await msg.messageSend('jobs', { data: id, priority: 0 }, END);
      this.sent.push(id);
    }
  }

  private async receive({ bindings, own, pause }: Program): Promise<void> {
    const msg = own(await new MsgLibrary(bindings).initialize({}, B_01_01));
    const attributes = { creationFlags: QueueFlags.PERSISTENT, size: [100_000, 0, 0, 0] as const, retentionTime: 0n };
    for (; ; await pause(5000)) {
      const queue = await msg.queueOpen('jobs', attributes, OpenFlags.CREATE, END).catch(except('BUSY'));
      while (queue !== undefined) this.received.add(textOf((await queue.messageGet(END)).message.data));
    }
  }

  private async publish({ bindings, own, pause }: Program): Promise<void> {
    const evt = own(await new EvtLibrary(bindings).initialize({}, B_01_01));
    const event = (await evt.channelOpen('news', ALL_FLAGS, END)).eventAllocate();
    const stream = ++this.counter;
    for (let number = 0; ; await pause(3000)) {
      this.published.set(stream, ++number);
      await event.publish(`${stream} ${number}`);
    }
  }

  private async subscribe({ node, bindings, own }: Program): Promise<void> {
    /** By publisher: each event up to this number has arrived, or was published before a loss notice. */
    const last = new Map<number, number>();
    // A loss notice overtakes the waiting events, so older ones may follow it.
    const advance = (stream: number, number: number) => last.set(stream, Math.max(number, last.get(stream) ?? 0));
    const eventDeliver: EvtCallbacks['eventDeliver'] = (_subscription, event) => {
      if (event.attributesGet().eventId === SA_EVT_EVENTID_LOST) {
        for (const [stream, number] of this.published) advance(stream, number);
        return;
      }
      const [stream, number] = textOf(event.dataGet()).split(' ').map(Number) as [number, number];
      if (number > (last.get(stream) ?? number) + 1)
        this.violate(AisProperty.EVENTS, `event ${number} follows ${last.get(stream)} on node ${node}`);
      advance(stream, number);
    };
    const evt = own(await new EvtLibrary(bindings).initialize({ eventDeliver }, B_01_01));
    await (await evt.channelOpen('news', ALL_FLAGS, END)).eventSubscribe([], 1);
    await evt.dispatch(DispatchFlags.BLOCKING);
  }
}

interface Program {
  readonly node: number;
  readonly bindings: SimulatedProgram;
  readonly isAlive: () => boolean;
  readonly pause: (maxMs: number) => Promise<void>;
  /** The handle is finalized when the work ends. */
  readonly own: <H extends { finalize(): Promise<void> }>(handle: H) => H;
}

function except(name: string): (error: SaError) => undefined {
  return (error) => {
    if (error.spec !== `SA_AIS_ERR_${name}`) throw error;
    return undefined;
  };
}
