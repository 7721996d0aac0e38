import { fromMilliseconds, SA_TIME_END, SA_TIME_ONE_SECOND } from '../../../../core/client/protocol/ais/time.js';
import { AisLibrary } from '../../../../core/client/ais/library.js';
import { TrackFlags } from '../../../../core/client/ais/track.js';
import { A_01_01, B_01_01 } from '../../../../core/client/protocol/ais/version.js';
import {
  CkptLibrary,
  CreationFlags as CkptFlags,
  OpenFlags as CkptOpen,
  type Ckpt,
  type CkptCheckpoint,
} from '../../../../plugins/ckpt/index.js';
import { ClmLibrary, ClusterChange, type Clm } from '../../../../plugins/clm/index.js';
import {
  ChannelOpenFlags,
  EvtLibrary,
  FilterType,
  SA_EVT_EVENTID_LOST,
  type Evt,
  type EvtChannel,
  type EvtEvent,
} from '../../../../plugins/evt/index.js';
import {
  Lck,
  LckLibrary,
  LockMode,
  LockStatus,
  ResourceOpenFlags,
  type LckResource,
} from '../../../../plugins/lck/index.js';
import {
  CreationFlags as MsgFlags,
  MsgLibrary,
  OpenFlags as MsgOpen,
  type Msg,
  type MsgQueue,
} from '../../../../plugins/msg/index.js';
import { TimeType, TmrLibrary, type Tmr } from '../../../../plugins/tmr/index.js';
import { AisClient, type AisLog } from './ais-client.js';
import type { ServiceTraffic } from '../plan.js';
import type { ServiceLife } from './service-load.js';

const AUTOMATIC = { dispatch: 'automatic' } as const;
/** Shorter than most partitions, longer than most token rotations. */
const CALL_TIMEOUT = 5n * SA_TIME_ONE_SECOND;
const RESOURCES = ['R0', 'R1'];
const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
const textOf = (bytes: Uint8Array | null): string => new TextDecoder().decode(bytes ?? undefined);

/** Tracks the cluster membership. */
export class ClmUser extends AisClient<Clm> {
  /** The last reported members. */
  members: readonly number[] | undefined;

  constructor(life: ServiceLife, shared: AisLog) {
    super('clm', life, shared);
  }

  protected initialize(): Promise<Clm> {
    const clusterTrack = ({ notification }: { notification: readonly ClusterEntry[] }): void => {
      const there = notification.filter(({ clusterChange }) => clusterChange !== ClusterChange.LEFT);
      this.members = there.map(({ clusterNode }) => clusterNode.nodeId).sort((a, b) => a - b);
      this.saw(`members ${this.members.join(' ')}`);
    };
    return new ClmLibrary(this.program).initialize({ clusterTrack }, B_01_01, AUTOMATIC);
  }

  protected begin(clm: Clm): void {
    this.follow(clm.clusterTrack(TrackFlags.CURRENT | TrackFlags.CHANGES), 'track the cluster', []);
  }

  protected next(clm: Clm): void {
    this.follow(clm.clusterNodeGet(this.life.process.nodeId, CALL_TIMEOUT), 'ask for its own node', ['TIMEOUT']);
  }
}

interface ClusterEntry {
  readonly clusterNode: { readonly nodeId: number };
  readonly clusterChange: number;
}

/** Locks like the C programs written for openais. */
class PatientLck extends Lck {
  protected override readonly patient = true;
}

export class LckUser extends AisClient<Lck> {
  /** The held locks, by lock id. */
  readonly held = new Map<bigint, { readonly resource: string; readonly isExclusive: boolean }>();
  private readonly resources = new Map<string, LckResource>();

  constructor(life: ServiceLife, shared: AisLog) {
    super('lck', life, shared);
  }

  /** Every second node is patient, so that both kinds of request interact. */
  private get isPatient(): boolean {
    return this.life.process.nodeId % 2 === 0;
  }

  protected initialize(): Promise<Lck> {
    const lockStripped = (id: bigint): void => void this.held.delete(id);
    const library = this.isPatient
      ? new AisLibrary(
          { service: 'lck', versions: [B_01_01], create: (session) => new PatientLck(session) },
          this.program,
        )
      : new LckLibrary(this.program);
    return library.initialize({ lockStripped }, B_01_01, AUTOMATIC);
  }

  protected begin(lck: Lck): void {
    for (const name of RESOURCES) {
      const opened = lck.resourceOpen(name, ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END);
      this.follow(opened, `open resource ${name}`, [], (resource) => this.resources.set(name, resource));
    }
  }

  /** The client shares the pauses and clock jumps of its node, and several in a row can outlast a lease with its grace period. */
  protected override isExpected({ message }: Error): boolean {
    return message.includes('holder lease');
  }

  protected next(lck: Lck): void {
    if ([...this.resources.values()].some(({ isOpen }) => !isOpen)) {
      this.resources.clear();
      this.handle = undefined;
      return;
    }
    const { random } = this.life;
    const [held] = this.held.keys();
    if (held !== undefined && random.chance(0.6)) {
      this.held.delete(held);
      this.follow(lck.resourceUnlock(held, SA_TIME_END), 'unlock', ['NOT_EXIST', 'BAD_HANDLE']);
      return;
    }
    const name = random.pick(RESOURCES);
    const isExclusive = random.chance(0.5);
    const mode = isExclusive ? LockMode.EX : LockMode.PR;
    const call = this.resources.get(name)?.lock(mode, 0, 0n, CALL_TIMEOUT);
    if (call === undefined) return;
    this.follow(call, `lock ${name}`, ['TIMEOUT'], ({ lockId, lockStatus }) => {
      if (lockStatus === LockStatus.GRANTED) this.held.set(lockId, { resource: name, isExclusive });
      else if (this.isPatient) this.problem(`a patient request for ${name} ended with status ${lockStatus}`);
    });
  }
}

/** Writes and reads a checkpoint that all nodes have open. */
export class CkptUser extends AisClient<Ckpt> {
  private checkpoint: CkptCheckpoint | undefined;

  constructor(
    life: ServiceLife,
    shared: AisLog,
    private readonly traffic: ServiceTraffic,
  ) {
    super('ckpt', life, shared);
  }

  protected initialize(): Promise<Ckpt> {
    return new CkptLibrary(this.program).initialize({}, B_01_01, AUTOMATIC);
  }

  protected begin(ckpt: Ckpt): void {
    const size = this.traffic.mostBytes + 16;
    const attributes = {
      creationFlags: CkptFlags.WR_ALL_REPLICAS,
      checkpointSize: size,
      retentionDuration: SA_TIME_END,
      maxSections: 1,
      maxSectionSize: size,
      maxSectionIdSize: 16,
    };
    const flags = CkptOpen.READ | CkptOpen.WRITE | CkptOpen.CREATE;
    const opened = ckpt.checkpointOpen('C', attributes, flags, SA_TIME_END);
    this.follow(opened, 'open a checkpoint', [], (checkpoint) => (this.checkpoint = checkpoint));
  }

  protected next(): void {
    const { checkpoint } = this;
    const { random } = this.life;
    if (checkpoint === undefined) return;
    if (random.chance(0.7)) {
      const data = new Uint8Array(random.between(this.traffic.leastBytes, this.traffic.mostBytes)).fill(
        random.below(256),
      );
      this.follow(checkpoint.sectionOverwrite(new Uint8Array(0), data), 'write a section', []);
      return;
    }
    this.follow(checkpoint.read([{ sectionId: new Uint8Array(0) }]), 'read a section', [], ([data]) => {
      const [first] = data!;
      if (!data!.every((byte) => byte === first)) this.problem('read a partially written section');
      this.saw(`read ${data!.length} times ${first}`);
    });
  }
}

/** Publishes and subscribes on one channel. */
export class EvtUser extends AisClient<Evt> {
  private channel: EvtChannel | undefined;
  private readonly received = new Set<number>();
  private lossNotices = 0;
  /** The number of each publisher's last event that was not retained. */
  private readonly last = new Map<string, number>();

  constructor(life: ServiceLife, shared: AisLog) {
    super('evt', life, shared);
  }

  protected initialize(): Promise<Evt> {
    const eventDeliver = (_: number, event: EvtEvent): void => {
      if (event.attributesGet().eventId === SA_EVT_EVENTID_LOST) this.lossNoticed();
      else this.delivered(textOf(event.dataGet()));
    };
    return new EvtLibrary(this.program).initialize({ eventDeliver }, B_01_01, AUTOMATIC);
  }

  protected begin(evt: Evt): void {
    const { PUBLISHER, SUBSCRIBER, CREATE } = ChannelOpenFlags;
    this.follow(evt.channelOpen('E', PUBLISHER | SUBSCRIBER | CREATE, SA_TIME_END), 'open a channel', [], (channel) => {
      const all = [{ filterType: FilterType.PASS_ALL }];
      this.follow(channel.eventSubscribe(all, 1), 'subscribe', [], () => (this.channel = channel));
    });
  }

  protected next(): void {
    const event = this.channel?.eventAllocate();
    if (event === undefined) return;
    const isRetained = this.life.random.chance(0.2);
    // Short, so that no event is about to expire when the run ends.
    const retentionTime = isRetained ? SA_TIME_ONE_SECOND / 2n : 0n;
    event.attributesSet({ patterns: [], priority: 3, retentionTime, publisherName: '' });
    const number = ++this.shared.lastNumber;
    const text = `${number} ${this.life.process.index} ${isRetained ? 'retained' : 'once'}`;
    this.shared.publishedEvents++;
    this.follow(event.publish(bytesOf(text)), 'publish', ['NO_RESOURCES']);
  }

  /** Each partition can cause a notice, but only if it has cost this client an event. */
  private lossNoticed(): void {
    this.saw('loss notice');
    const missed = this.shared.publishedEvents - this.received.size;
    if (++this.lossNotices > missed) this.problem(`got ${this.lossNotices} loss notices for ${missed} missed events`);
  }

  private delivered(text: string): void {
    const [number, publisher, kind] = text.split(' ') as [string, string, string];
    this.saw(`event ${text}`);
    const at = Number(number);
    if (this.received.has(at)) this.problem(`received event ${at} again`);
    this.received.add(at);
    if (kind === 'retained') return;
    if (at < (this.last.get(publisher) ?? 0)) this.problem(`received event ${at} after a later one of its publisher`);
    this.last.set(publisher, at);
  }
}

/** Reads its node's queue and sends to the queues of all nodes. */
export class MsgUser extends AisClient<Msg> {
  private queue: MsgQueue | undefined;
  private isOpening = false;
  private isReading = false;
  private readonly got = new Set<number>();
  private readonly last = new Map<string, number>();

  constructor(
    life: ServiceLife,
    shared: AisLog,
    private readonly nodeIds: readonly number[],
  ) {
    super('msg', life, shared);
  }

  protected initialize(): Promise<Msg> {
    return new MsgLibrary(this.program).initialize({}, B_01_01, AUTOMATIC);
  }

  protected begin(msg: Msg): void {
    const attributes = {
      creationFlags: MsgFlags.PERSISTENT,
      size: [10_000, 10_000, 10_000, 10_000],
      retentionTime: 0n,
    };
    this.isOpening = true;
    this.follow(
      msg.queueOpen(`Q${this.life.process.nodeId}`, attributes, MsgOpen.CREATE, SA_TIME_END),
      'open its queue',
      // The other nodes may not have noticed yet that this node's previous process has ended.
      ['BUSY'],
      (queue) => (this.queue = queue),
    );
  }

  protected next(msg: Msg): void {
    if (this.queue === undefined && !this.isOpening) this.begin(msg);
    if (this.pending === 0) this.isOpening = false;
    const { random } = this.life;
    if (this.queue !== undefined && !this.isReading && random.chance(0.05)) {
      // Closing returns messages that were taken for a call that timed out.
      this.follow(this.queue.close(), 'close its queue', ['BAD_HANDLE']);
      this.queue = undefined;
      return;
    }
    if (this.queue !== undefined && !this.isReading && random.chance(0.6)) {
      this.isReading = true;
      const get = this.queue.messageGet(fromMilliseconds(random.between(1, 500)));
      // BAD_HANDLE: if two partitions opened the queue, the merge may give it to the other reader.
      const ended = get.finally(() => (this.isReading = false));
      this.follow(ended, 'get a message', ['TIMEOUT', 'BAD_HANDLE'], ({ message, redelivered }) =>
        this.taken(textOf(message.data), redelivered === true),
      );
      return;
    }
    const number = ++this.shared.lastNumber;
    const text = `${number} ${this.life.process.index}`;
    const destination = `Q${random.pick(this.nodeIds)}`;
    const sent = msg.messageSend(destination, { data: bytesOf(text) }, CALL_TIMEOUT);
    this.follow(sent, 'send a message', ['NOT_EXIST', 'QUEUE_FULL', 'QUEUE_NOT_AVAILABLE', 'TIMEOUT'], () =>
      this.shared.stored.set(number, destination),
    );
  }

  private taken(text: string, redelivered: boolean): void {
    const [number, sender] = text.split(' ') as [string, string];
    const at = Number(number);
    this.saw(`message ${text}`);
    this.shared.got.add(at);
    // A previous reader, or this one, may already have received it.
    if (redelivered) return;
    if (this.got.has(at)) this.problem(`got message ${at} again`);
    this.got.add(at);
    if (at < (this.last.get(sender) ?? 0)) this.problem(`got message ${at} after a later one of its sender`);
    this.last.set(sender, at);
  }
}

export class TmrUser extends AisClient<Tmr> {
  constructor(life: ServiceLife, shared: AisLog) {
    super('tmr', life, shared);
  }

  protected initialize(): Promise<Tmr> {
    const { clock } = this.life;
    const timerExpired = (_: bigint, due: unknown): void => {
      const early = (due as number) - clock.now();
      // The timers' clock has millisecond resolution.
      if (early > 1) this.problem(`had a timer expire ${early} ms early`);
      this.saw('timer');
    };
    const library = new TmrLibrary(this.program, () => fromMilliseconds(clock.now()));
    return library.initialize({ timerExpired }, A_01_01, AUTOMATIC);
  }

  protected begin(): void {
    // Nothing to open.
  }

  protected next(tmr: Tmr): void {
    const { clock, random } = this.life;
    const wait = random.between(1, 3000);
    const attributes = {
      type: TimeType.DURATION,
      initialExpirationTime: fromMilliseconds(wait),
      timerPeriodDuration: 0n,
    };
    tmr.timerStart(attributes, clock.now() + wait);
  }
}
