import { ClientHub } from '../../../core/host/client-hub.js';
import type { ClientGate } from '../../../core/host/client-hub.js';
import { BacklogPool } from '../../../core/host/queues/client-backlog.js';
import { cpgPlugin } from '../../../core/services/cpg/index.js';
import type { CpgEngine } from '../../../core/services/cpg/index.js';
import { widePlugin } from '../../../core/rings/wide/index.js';
import { PacedMember } from '../harness/paced-member.js';
import { Random } from '../../../core/sim/random.js';
import { SimulatedRings } from '../harness/rings.js';
import { VirtualClock } from '../../../core/sim/virtual-clock.js';
import { VirtualStreams } from '../../../core/sim/virtual-streams.js';
import { Satellites, TIMES } from '../../satellites/cluster.js';
import { PORT, hostOf } from '../../satellites/world.js';
import { QUICK_RING } from './cluster-run.js';
import type { ServiceRunResult } from './cluster-run.js';

/** The limits are scaled down, and so is a flood, in bytes per millisecond. */
const LIMITS = { queueBytes: 1 << 20, inFlightBytes: 1 << 20, allQueuesBytes: 4 << 20, stallTimeoutMs: 3000 };
const FLOOD = 3000;
const SATELLITES = [1001, 1002];
const MAX_OTHER_LATENCY_MS = 100;

const STAYS = 'B1 a reader that makes progress stays';
const COMPLETE = 'B2 accepted messages arrive in order';
const OTHERS = 'B3 other groups are not delayed';
const NO_DEADLOCK = 'B4 retrying without dispatching ends';
const STALLED = 'B5 a stalled reader is disconnected, and only after the timeout';
const ENDS = 'B6 a hold ends';
const NAMED = 'B7 all nodes name the reader';

export const EPISODES = [
  'manyReaders',
  'floodingReaders',
  'manyGroups',
  'responder',
  'pause',
  'hang',
  'crash',
  'partition',
  'lateSender',
  'exit',
  'slowLink',
] as const;

/**
 * Floods a group that has slow readers, on two rings and two satellites. Consecutive seeds go through the episodes, in rounds: with a
 * local and a wide group, and with the reader or the sender on a satellite.
 */
export function runReaders(seed: number): Promise<ServiceRunResult> {
  return new ReadersRun(seed).play();
}

class ReadersRun extends Satellites {
  readonly violations: { property: string; text: string }[] = [];
  protected readonly streams: VirtualStreams;
  protected override readonly tail = 2 << 20;
  private readonly rings: SimulatedRings;
  private readonly choice: Random;
  private readonly episode: (typeof EPISODES)[number];
  private readonly group: string;
  private readonly readerNode: number;
  private readonly senderNode: number;
  private readonly pools = new Map<number, BacklogPool>();
  private readonly hubs = new Map<number, ClientGate>();
  /** The members that must stay, with the next number that they expect from each sender. */
  private readonly members = new Map<PacedMember, Map<number, number>>();
  private lastPid = 0;

  constructor(seed: number) {
    super([1, 2, 3, 4], seed, TIMES);
    this.choice = new Random(seed, 'readers');
    const episode = (this.episode = EPISODES[seed % EPISODES.length]!);
    const isWide = seed % 2 === 1;
    const losesReader = episode === 'crash' || episode === 'partition';
    this.group = isWide ? 'wide' : 'local';
    this.readerNode = episode === 'slowLink' || (seed % 3 === 1 && !losesReader) ? 1001 : 3;
    const remote = isWide ? 12 : 2;
    this.senderNode = seed % 3 === 2 && episode !== 'lateSender' ? 1002 : remote;
    this.rings = new SimulatedRings({
      rings: { a: this.nodes, b: [11, 12] },
      candidates: [1, 11],
      wide: ['wide*'],
      seed,
      parameters: QUICK_RING,
      plugins: (nodeId, options) => [
        ...(nodeId < 10 ? this.pluginsOf(nodeId, () => this.rings.node(nodeId).clients) : [cpgPlugin()]),
        widePlugin(options),
      ],
      capabilities: (nodeId) => this.capabilitiesOf(nodeId),
    });
    this.streams = new VirtualStreams(this.rings.scheduler);
  }

  async play(): Promise<ServiceRunResult> {
    const { rings } = this;
    try {
      rings.start(...rings.nodeIds.filter((nodeId) => this.episode !== 'lateSender' || nodeId !== this.senderNode));
      await rings.connected();
      for (const nodeId of SATELLITES) {
        const { satellite, cpg } = this.satellite(nodeId, { parents: () => [{ host: hostOf(1), port: PORT }] });
        this.hubs.set(nodeId, hubOf(cpg));
        await rings.until(() => satellite.quorate, 'the satellite is attached');
      }
      await this[this.episode]();
      await this.drain();
    } catch (error) {
      this.check(false, COMPLETE, (error as Error).message.split('\n')[0]!);
    } finally {
      rings.close();
    }
    return this;
  }

  /** With a copy for each reader, the node would exceed its total limit. */
  private async manyReaders(): Promise<void> {
    const readers = await this.slowReaders(20);
    const sender = await this.flooder();
    await this.rings.run(300);
    await this.watchOtherGroup(2000);
    this.checkNamed(readers);
    for (const reader of readers) reader.readRate = Infinity;
    await this.checkFullSpeed(sender, 200);
  }

  private async floodingReaders(): Promise<void> {
    const readers = await this.slowReaders(6);
    await this.flooder();
    for (const reader of readers) reader.sendRate = FLOOD / 2;
    await this.rings.run(6000);
  }

  /** Each group alone would stay below the total limit. */
  private async manyGroups(): Promise<void> {
    for (let i = 0; i < 8; i++) {
      (await this.member(this.readerNode, `${this.group}${i}`)).readRate = 10;
      (await this.member(this.senderNode, `${this.group}${i}`)).sendRate = FLOOD / 6;
    }
    await this.rings.run(4000);
  }

  /** At the highest level, the reader that holds the group must send before it reads on. */
  private async responder(): Promise<void> {
    const reader = await this.member(this.readerNode, this.group, 100);
    await this.reachHighestLevel(reader);
    [reader.mustSend, reader.readRate] = [2, Infinity];
    await this.rings.run(LIMITS.stallTimeoutMs / 2);
    this.check(reader.mustSend === 0, NO_DEADLOCK, `the reader got ERR_TRY_AGAIN ${reader.refused} times`);
  }

  /** A short pause under a flood, and a long one with a small backlog. */
  private async pause(): Promise<void> {
    const reader = await this.member(this.readerNode);
    const sender = await this.flooder();
    reader.readRate = 0;
    await this.rings.run(LIMITS.stallTimeoutMs - 200);
    sender.sendRate = 0;
    await this.rings.run(2 * LIMITS.stallTimeoutMs);
  }

  private async hang(): Promise<void> {
    const reader = await this.member(this.readerNode);
    this.members.delete(reader);
    const sender = await this.flooder();
    reader.readRate = 0;
    await this.rings.run(LIMITS.stallTimeoutMs);
    this.check(reader.failure === undefined, STALLED, `too early: ${reader.failure}`);
    await this.checkFullSpeed(sender, 500);
    this.check(reader.failure?.includes('does not read') === true, STALLED, reader.failure ?? 'it is still connected');
  }

  private crash(): Promise<void> {
    return this.loseReader((reader) => {
      reader.halt();
      this.rings.crash(this.readerNode);
    });
  }

  private partition(): Promise<void> {
    return this.loseReader(() => this.rings.ringOf(this.readerNode).partition([this.readerNode]));
  }

  /** The sender's node starts during a hold, which then outlasts the expiry of its announcement. */
  private async lateSender(): Promise<void> {
    const [reader] = await this.slowReaders(1);
    const early = await this.flooder(4);
    reader!.readRate = 4;
    await this.rings.until(() => reader!.backlog.level === 1 || reader!.failure !== undefined, 'a backlog');
    early.sendRate = 4;
    this.rings.start(this.senderNode);
    await this.rings.connected();
    await this.member(this.senderNode);
    await this.rings.run(50);
    this.checkNamed([reader!]);
    await this.rings.run(16_000);
    this.checkNamed([reader!]);
    await this.flooder();
    await this.rings.run(1000);
  }

  /** The daemon waits only two seconds for the last multicasts of a program. */
  private async exit(): Promise<void> {
    const [reader, observer] = [await this.member(this.readerNode), await this.member(4)];
    reader.readRate = 4;
    const sender = await this.flooder();
    sender.sendRate = 10 * FLOOD;
    await this.rings.run(6000);
    this.members.delete(sender);
    sender.exit();
    await this.rings.run(500);
    const got = this.members.get(observer)!.get(sender.options.pid);
    this.check(got === sender.sent, COMPLETE, `${got} of ${sender.sent} messages of a program that has exited arrived`);
  }

  private async slowLink(): Promise<void> {
    await this.member(this.readerNode);
    this.streams.limitRate(hostOf(this.readerNode), this.choice.between(500, 1000));
    await this.flooder();
    await this.rings.run(3000);
  }

  private async loseReader(fault: (reader: PacedMember) => void): Promise<void> {
    const [reader] = await this.slowReaders(1);
    const sender = await this.flooder();
    await this.rings.run(500);
    this.members.delete(reader!);
    fault(reader!);
    const isGone = (): boolean => !this.engine(this.senderNode).nodesOf(this.group).includes(this.readerNode);
    await this.rings.until(isGone, 'the reader leaves');
    await this.checkFullSpeed(sender, 200);
  }

  /** Each new sender may send one message below the highest level. */
  private async reachHighestLevel(reader: PacedMember): Promise<void> {
    reader.readRate = 60;
    for (let i = 0; i < 40 && reader.backlog.level < 4; i++) {
      (await this.member(this.senderNode, this.group, 120_000)).mustSend = 1;
      await this.rings.run(40);
    }
    await this.rings.run(100);
  }

  private async watchOtherGroup(durationMs: number): Promise<void> {
    const reader = await this.member(this.readerNode, `${this.group} too`);
    const sender = await this.member(this.senderNode, `${this.group} too`);
    sender.sendRate = 400;
    for (let passed = 0; passed < durationMs; passed += MAX_OTHER_LATENCY_MS) {
      const { sent } = sender;
      await this.rings.run(MAX_OTHER_LATENCY_MS);
      const got = this.members.get(reader)!.get(sender.options.pid) ?? 0;
      this.check(got >= sent && sender.refused === 0, OTHERS, `${got} of ${sent} arrived, ${sender.refused} refused`);
    }
  }

  private checkNamed(readers: readonly PacedMember[]): void {
    for (const nodeId of [this.readerNode, this.senderNode]) {
      const text = this.engine(nodeId).holds.warnings.join();
      const isNamed = readers.some(({ options }) => text.includes(`process ${options.pid} on node ${this.readerNode}`));
      this.check(isNamed, NAMED, `node ${nodeId} says "${text}"`);
    }
  }

  private async checkFullSpeed(sender: PacedMember, afterMs: number): Promise<void> {
    await this.rings.run(afterMs);
    const { sent } = sender;
    await this.rings.run(100);
    const rate = ((sender.sent - sent) * sender.options.messageBytes) / 100;
    this.check(rate > FLOOD / 2, ENDS, `the sender is limited to ${rate} bytes per millisecond`);
  }

  private async drain(): Promise<void> {
    const members = [...this.members.keys()];
    for (const member of members) [member.readRate, member.sendRate] = [Infinity, 0];
    await this.rings.run(3000);
    for (const [member, next] of this.members) {
      const { pid, group } = member.options;
      this.check(member.failure === undefined, STAYS, `process ${pid} was disconnected: ${member.failure}`);
      for (const { options, sent } of members) {
        // A member that joined after a sender's last message gets none.
        const got = next.get(options.pid) ?? (options.pid < pid ? sent : 0);
        this.check(
          options.group !== group || got === sent,
          COMPLETE,
          `${pid} got ${got} of ${sent} from ${options.pid}`,
        );
      }
    }
  }

  private async slowReaders(count: number): Promise<PacedMember[]> {
    const readers: PacedMember[] = [];
    while (readers.length < count) readers.push(await this.member(this.readerNode));
    for (const reader of readers) reader.readRate = this.choice.between(20, 300);
    return readers;
  }

  private async flooder(nodeId = this.senderNode): Promise<PacedMember> {
    const sender = await this.member(nodeId);
    sender.sendRate = FLOOD;
    return sender;
  }

  private async member(nodeId: number, group = this.group, messageBytes = this.choice.between(500, 8000)) {
    const { rings } = this;
    const pool = this.pools.get(nodeId) ?? new BacklogPool(LIMITS);
    this.pools.set(nodeId, pool);
    const gate = this.hubs.get(nodeId) ?? rings.node(nodeId).clients;
    const clock = new VirtualClock(rings.scheduler, 1);
    const member = new PacedMember({ gate, pool, clock, group, pid: ++this.lastPid, messageBytes });
    const next = new Map<number, number>();
    member.onMessage = (pid, number) => {
      const expected = next.get(pid) ?? (pid < member.options.pid ? number : 0);
      if (number !== expected) this.check(false, COMPLETE, `message ${number} of ${pid} came instead of ${expected}`);
      next.set(pid, number + 1);
    };
    this.members.set(member, next);
    await rings.until(() => member.hasJoined, `a join on node ${nodeId}`);
    return member;
  }

  private engine(nodeId: number): CpgEngine {
    return this.satellites.get(nodeId)?.cpg ?? (this.rings.node(nodeId).host.service('cpg')!.engine as CpgEngine);
  }

  private check(holds: boolean, property: string, text: string): void {
    const where = `${this.episode}, ${this.group} group, from node ${this.senderNode} to ${this.readerNode}`;
    if (!holds) this.violations.push({ property, text: `${where}: ${text}` });
  }
}

/** A simulated satellite has an engine but no host. */
function hubOf(cpg: CpgEngine): ClientGate {
  const hub = new ClientHub(cpg.requestRoom!);
  hub.register({
    name: cpg.name,
    alwaysOpen: true,
    requestRoom: cpg.requestRoom,
    isFlowControlled: (id) => cpg.flowControlled.has(id),
    isUnanswered: (id) => cpg.unanswered.has(id),
    isKept: (id) => cpg.unanswered.has(id),
    clientConnected: (client) => cpg.clientConnected(client),
    clientDisconnected: (client) => cpg.clientDisconnected(client),
    clientBacklog: (client, level) => cpg.clientBacklog(client, level),
    clientExiting: (client) => cpg.clientExiting(client),
    request: (id, client, request) => cpg.requests[id]!(client, request),
  });
  return hub;
}
