import { B_01_01, SA_TIME_END, SA_TIME_ONE_SECOND } from '../../../core/sdk/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import type { SimulatedProgram } from '../../../core/sdk/testing/program.js';
import { Random } from '../../../core/sdk/testing/random.js';
import ckptPlugin, { CkptLibrary, CreationFlags, OpenFlags, type CkptCheckpoint } from '../../../plugins/ckpt/index.js';
import evtPlugin, { ChannelOpenFlags, EvtLibrary, FilterType, type EvtChannel } from '../../../plugins/evt/index.js';
import lckPlugin, {
  LckLibrary,
  LockFlags,
  LockMode,
  LockStatus,
  type LckResource,
} from '../../../plugins/lck/index.js';
import msgPlugin, {
  CreationFlags as MsgFlags,
  MsgLibrary,
  OpenFlags as MsgOpen,
  type Msg,
} from '../../../plugins/msg/index.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { quorumPlugins, withRequireQuorum } from './quorum-plugins.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const SECOND = SA_TIME_ONE_SECOND;
const AUTOMATIC = { dispatch: 'automatic' } as const;
/** Restarted nodes serve at once. */
const SERVICES = [ckptPlugin, evtPlugin, lckPlugin, msgPlugin].map((plugin) => withRequireQuorum(plugin, () => 'no'));
const ROUNDS = 2;
const SECTIONS = {
  creationFlags: CreationFlags.WR_ALL_REPLICAS,
  checkpointSize: 10_000,
  retentionDuration: SA_TIME_END,
  maxSections: 100,
  maxSectionSize: 100,
  maxSectionIdSize: 20,
};
const QUEUE = { creationFlags: MsgFlags.PERSISTENT, size: [10_000, 10_000, 10_000, 10_000], retentionTime: 0n };

/** A program that uses all services that keep data. */
interface Program {
  readonly process: SimulatedProgram;
  readonly checkpoint: CkptCheckpoint;
  readonly channel: EvtChannel;
  readonly resource: LckResource;
  readonly msg: Msg;
  /** The retained events that it received. */
  readonly events: Set<string>;
}

/**
 * The nodes that hold all data are isolated, while the others restart empty and their clients recreate what they need. After the
 * merge, no data of either side is lost.
 */
export function runRestarts(seed: number): Promise<ServiceRunResult> {
  return new RestartRun(seed).play('data: services come to an end');
}

class RestartRun extends ClusterRun {
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  protected readonly nodeIds: readonly number[];
  private readonly sections = new Map<string, string>();
  private readonly events = new Set<string>();
  private readonly messages = new Set<string>();
  private last = 0;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'restarts');
    const { random } = this;
    this.nodeIds = Array.from({ length: random.between(2, 5) }, (_, i) => i + 1);
    const votes = new Map(this.nodeIds.map((node) => [node, 1]));
    const quorum = random.chance(0.7);
    this.cluster = new MinimalCluster({
      nodes: this.nodeIds,
      seed,
      plugins: (node) => [...(quorum ? quorumPlugins(node, votes) : []), ...SERVICES],
    });
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    await this.orphan(random.pick(nodeIds));
    for (let round = 0; round < ROUNDS; round++) {
      const first = await this.program(random.pick(nodeIds));
      await this.write(first, `common ${round}`);
      await this.write(first);
      const shuffled = random.shuffled(nodeIds);
      const kept = shuffled.slice(0, random.between(1, nodeIds.length - 1));
      const lost = shuffled.slice(kept.length);
      cluster.partition(kept, lost);
      if (random.chance(0.5)) await cluster.formed(...kept);
      for (const node of lost) cluster.crash(node);
      await cluster.formed(...kept);
      cluster.start(...lost);
      await cluster.formed(...lost);
      const again = await this.program(random.pick(lost));
      // The restarted nodes do not know that the section exists.
      if (random.chance(0.5)) await this.create(again, `common ${round}`, 'new');
      await this.write(again);
      if (random.chance(0.5)) await this.write(await this.program(random.pick(kept)));
      cluster.partition();
      await cluster.formed(...nodeIds);
      await cluster.run(500);
    }
    await this.check(await this.program(random.pick(nodeIds)));
  }

  /** A lock whose holder is gone. */
  private async orphan(node: number): Promise<void> {
    const { resource, process } = await this.program(node);
    await this.cluster.settled(resource.lock(LockMode.EX, LockFlags.ORPHAN, 0n, SA_TIME_END));
    process.kill();
    await this.cluster.run(100);
  }

  private async program(node: number): Promise<Program> {
    const { cluster } = this;
    const process = cluster.program(node);
    const events = new Set<string>();
    const eventDeliver = (_: number, event: { dataGet(): Uint8Array }): void =>
      void events.add(textOf(event.dataGet()));
    const open = async (): Promise<Program> => {
      const ckpt = await new CkptLibrary(process).initialize({}, B_01_01, AUTOMATIC);
      const evt = await new EvtLibrary(process).initialize({ eventDeliver }, B_01_01, AUTOMATIC);
      const lck = await new LckLibrary(process).initialize({}, B_01_01, AUTOMATIC);
      const msg = await new MsgLibrary(process).initialize({}, B_01_01, AUTOMATIC);
      const ckptFlags = OpenFlags.READ | OpenFlags.WRITE | OpenFlags.CREATE;
      const checkpoint = await ckpt.checkpointOpen('C', SECTIONS, ckptFlags, SA_TIME_END);
      const { PUBLISHER, SUBSCRIBER, CREATE } = ChannelOpenFlags;
      const channel = await evt.channelOpen('E', PUBLISHER | SUBSCRIBER | CREATE, SA_TIME_END);
      await channel.eventSubscribe([{ filterType: FilterType.PASS_ALL }], 1);
      const resource = await lck.resourceOpen('R', 1, SA_TIME_END);
      await (await msg.queueOpen('Q', QUEUE, MsgOpen.CREATE, SA_TIME_END)).close();
      return { process, checkpoint, channel, resource, msg, events };
    };
    return cluster.settled(open());
  }

  /** Adds one object of each kind. */
  private async write(program: Program, sectionId = `s${++this.last}`): Promise<void> {
    const { channel, msg } = program;
    const text = `${++this.last}`;
    this.sections.set(sectionId, text);
    await this.create(program, sectionId, text);
    const event = channel.eventAllocate();
    event.attributesSet({ patterns: [], priority: 3, retentionTime: SA_TIME_END, publisherName: '' });
    await this.cluster.settled(event.publish(bytesOf(text)));
    this.events.add(text);
    await this.cluster.settled(msg.messageSend('Q', { priority: 3, data: bytesOf(text) }, 5n * SECOND));
    this.messages.add(text);
  }

  private async create({ checkpoint }: Program, sectionId: string, text: string): Promise<void> {
    await this.cluster.settled(checkpoint.sectionCreate({ sectionId }, bytesOf(text)));
  }

  private async check({ checkpoint, events, resource, msg }: Program): Promise<void> {
    const { cluster } = this;
    for (const [sectionId, text] of this.sections) {
      const read = checkpoint.read([{ sectionId }]).then(
        ([data]) => textOf(data!),
        (thrown: unknown) => (thrown as Error).message,
      );
      const found = await cluster.settled(read);
      if (found !== text) this.violate('data: no section is lost', `section ${sectionId} was ${text} and is ${found}`);
    }
    await cluster.run(100);
    this.compare('data: no retained event is lost', this.events, events);
    const got = new Set<string>();
    const queue = await cluster.settled(msg.queueOpen('Q', null, 0, SA_TIME_END));
    const next = (): Promise<string | undefined> =>
      cluster.settled(
        queue.messageGet(0n).then(
          ({ message }) => textOf(message.data),
          () => undefined,
        ),
      );
    for (let text = await next(); text !== undefined; text = await next()) got.add(text);
    this.compare('data: no message is lost', this.messages, got);
    const { ORPHAN } = LockFlags;
    const { lockStatus } = await cluster.settled(resource.lock(LockMode.EX, ORPHAN, 0n, SECOND));
    if (lockStatus !== LockStatus.ORPHANED)
      this.violate('data: no orphan is lost', `the lock has status ${lockStatus}`);
  }

  private compare(property: string, wanted: ReadonlySet<string>, found: ReadonlySet<string>): void {
    const missing = [...wanted].filter((text) => !found.has(text));
    if (missing.length > 0) this.violate(property, `${missing.join(', ')} of ${[...wanted].join(', ')}`);
  }
}

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
const textOf = (data: Uint8Array): string => new TextDecoder().decode(data);
