import { FAR_BEHIND_BYTES, ReaderState } from '../../../../core/base/reader-state.js';
import { ClientHub } from '../../../../core/host/clients/client-hub.js';
import type { ClientGate } from '../../../../core/host/contract/client-transport.js';
import { BacklogPool } from '../../../../core/host/queues/client-backlog.js';
import { cpgPlugin, type CpgEngine } from '../../../../core/services/cpg/index.js';
import { widePlugin } from '../../../../core/features/rings/wide/index.js';
import { PacedMember } from '../../../support/sim/paced-member.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { SimulatedRings } from '../../../support/sim/rings.js';
import { VirtualClock } from '../../../../core/sdk/testing/virtual-clock.js';
import { VirtualStreams } from '../../../../core/sdk/testing/virtual-streams.js';
import { Satellites, TIMES } from '../../features/satellites/cluster.js';
import { PORT, hostOf } from '../../features/satellites/world.js';
import { QUICK_RING, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

/** The limits are scaled down, and so is a flood, in bytes per millisecond. */
const LIMITS = {
  queueBytes: 4 << 20,
  inFlightBytes: 5 << 20,
  allQueuesBytes: 16 << 20,
  lagTimeoutMs: 500,
  stallTimeoutMs: 1500,
  holdTimeoutMs: 60_000,
};
const FLOOD = 10_000;
/** The rate that a slowed sender keeps, less the headers of short messages. */
const SLOWED = 1900;
const MAX_REFUSAL_MS = 1000;
const SATELLITES = [1001, 1002];
const MAX_OTHER_LATENCY_MS = 100;

const STAYS = 'B1 a reader that keeps up with slowed senders stays';
const COMPLETE = 'B2 accepted messages arrive in order';
const OTHERS = 'B3 other groups are not delayed';
const NO_DEADLOCK = 'B4 retrying without dispatching ends';
const STALLED = 'B5 a stalled reader is disconnected, and only after the timeout';
const ENDS = 'B6 a hold ends';
const NAMED = 'B7 all nodes name the reader';
const BRIEF = 'B8 no healthy sender is refused for more than a second';
const FULL_SPEED = 'B9 only a backlog near its limit slows senders down, and only fast ones';
const GIVEN_UP = 'B10 a reader that cannot keep up with slowed senders is given up';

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
  'transfers',
  'sickReader',
  'hopelessReader',
  'longMessages',
  'stalledNeighbor',
  'standingHold',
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
  protected override readonly tail = 8 << 20;
  /** An episode may change them before its first member. */
  private readonly limits = { ...LIMITS };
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
        const { satellite, cpg } = this.satellite(nodeId, {
          parents: () => [{ host: hostOf(1), port: PORT }],
          prefers: () => true,
        });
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
    const readers = await this.slowReaders(10);
    const sender = await this.flooder();
    await this.untilHeld(readers);
    this.checkNamed(readers);
    await this.watchOtherGroup(1000);
    for (const reader of readers) reader.readRate = Infinity;
    await this.checkFullSpeed(sender, 200);
  }

  private async floodingReaders(): Promise<void> {
    const readers = await this.slowReaders(3);
    await this.flooder();
    for (const reader of readers) reader.sendRate = FLOOD / 2;
    await this.rings.run(1500);
  }

  /** Each group alone would stay below the total limit. */
  private async manyGroups(): Promise<void> {
    this.limits.queueBytes = this.limits.allQueuesBytes = 24 << 20;
    for (let i = 0; i < 2; i++) {
      (await this.member(this.readerNode, `${this.group}${i}`)).readRate = 2800;
      (await this.member(this.senderNode, `${this.group}${i}`)).sendRate = FLOOD;
    }
    await this.rings.run(2200);
  }

  /** The reader that holds the group must send before it reads on. */
  private async responder(): Promise<void> {
    const reader = await this.holdingReader();
    reader.messageBytes = 20_000;
    for (let i = 0; i < 3; i++) {
      reader.mustSend++;
      await this.rings.run(10);
    }
    await this.rings.run(MAX_REFUSAL_MS);
    this.check(reader.mustSend === 0, NO_DEADLOCK, `the reader got ERR_TRY_AGAIN ${reader.refused} times`);
  }

  /** A long pause below the limit, and a short one under a flood. */
  private async pause(): Promise<void> {
    const reader = await this.holdingReader();
    reader.readRate = 0;
    await this.rings.run(2 * LIMITS.stallTimeoutMs);
    reader.readRate = Infinity;
    await this.flooder();
    reader.readRate = 0;
    await this.rings.run(LIMITS.stallTimeoutMs - 200);
  }

  /** Members on three nodes send their state from inside a callback, so none of them reads. */
  private async transfers(): Promise<void> {
    this.limits.queueBytes = LIMITS.allQueuesBytes;
    const nodes = [this.readerNode, this.senderNode, 4];
    for (const nodeId of nodes) await this.member(nodeId);
    const members = [...this.members.keys()];
    for (const member of members) [member.readRate, member.sendRate] = [0, FLOOD / 2];
    await this.rings.run(400);
    const isHeld = members.some(({ refused, backlog }) => refused > 0 || backlog.state === ReaderState.HOLDS);
    this.check(!isHeld, FULL_SPEED, 'a member was slowed down');
  }

  /** Far from its limit, a reader is only named. */
  private async sickReader(): Promise<void> {
    this.limits.queueBytes = this.limits.allQueuesBytes = 4 * FAR_BEHIND_BYTES;
    const reader = await this.member(this.readerNode);
    const sender = await this.flooder();
    reader.readRate = 20;
    await this.rings.run(FAR_BEHIND_BYTES / FLOOD + LIMITS.lagTimeoutMs + 600);
    this.checkNamed([reader]);
    this.check(sender.refused === 0, FULL_SPEED, `${sender.refused} multicasts were refused`);
  }

  private async hopelessReader(): Promise<void> {
    Object.assign(this.limits, { holdTimeoutMs: 1000, inFlightBytes: 10 << 20 });
    const reader = await this.holdingReader();
    this.members.delete(reader);
    const sender = await this.flooder();
    await this.rings.run(500);
    this.check(reader.failure === undefined, GIVEN_UP, `too early: ${reader.failure}`);
    await this.checkFullSpeed(sender, 800);
    this.check(reader.failure?.includes('fast enough') === true, GIVEN_UP, reader.failure ?? 'it is still connected');
  }

  /** A long message needs the whole buffer that a flood has filled. A steady writer on the same node notices nothing. */
  private async longMessages(): Promise<void> {
    this.limits.inFlightBytes = this.limits.allQueuesBytes = 32 << 20;
    await this.holdingReader();
    const [writer, sender] = [await this.member(this.senderNode), await this.flooder()];
    writer.sendRate = SLOWED;
    await this.rings.run(this.choice.between(300, 900));
    sender.messageBytes = 1_040_000;
    await this.rings.run(1500);
    this.check(writer.refused === 0, FULL_SPEED, `${writer.refused} multicasts were refused`);
  }

  /** The stalled reader of another group occupies most of the total limit. */
  private async stalledNeighbor(): Promise<void> {
    this.limits.queueBytes = this.limits.allQueuesBytes = 6 << 20;
    const stalled = await this.member(this.readerNode, `${this.group} too`);
    this.members.delete(stalled);
    stalled.readRate = 0;
    (await this.member(4, `${this.group} too`, 8000)).mustSend = 500;
    await this.rings.run(LIMITS.stallTimeoutMs + 200);
    const reader = await this.member(this.readerNode);
    reader.readRate = 0;
    (await this.member(this.senderNode, this.group, 8000)).mustSend = 220;
    await this.rings.run(500);
    this.check(reader.backlog.state === ReaderState.KEEPS_UP, OTHERS, 'a short backlog holds its group');
  }

  /** A hold that nobody ends slows the senders down, and never stops them. */
  private async standingHold(): Promise<void> {
    const reader = await this.member(this.readerNode);
    const sender = await this.flooder();
    const { holds, proxyAccess } = this.engine(this.senderNode);
    const group = proxyAccess.table.named(new TextEncoder().encode(this.group))!;
    holds.delivered(group, { nodeId: this.readerNode, pid: reader.options.pid, level: 1 });
    await this.rings.run(1500);
    this.check(sender.refused > 0, STAYS, 'the sender was not slowed down');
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
    const reader = await this.holdingReader();
    this.rings.start(this.senderNode);
    await this.rings.connected();
    await this.member(this.senderNode);
    await this.rings.run(50);
    this.checkNamed([reader]);
    await this.rings.run(16_000);
    this.checkNamed([reader]);
    await this.flooder();
    await this.rings.run(700);
  }

  /** The last multicasts of a program do not wait for its next quota. */
  private async exit(): Promise<void> {
    const [observer, sender] = [await this.member(4), await this.member(this.senderNode)];
    await this.holdingReader();
    sender.sendRate = 10 * FLOOD;
    await this.rings.run(100);
    this.members.delete(sender);
    sender.exit();
    await this.rings.run(250);
    const got = this.members.get(observer)!.get(sender.options.pid);
    this.check(got === sender.sent, COMPLETE, `${got} of ${sender.sent} messages of a program that has exited arrived`);
  }

  /** The link is slower than the flood, but one of a local network. */
  private async slowLink(): Promise<void> {
    await this.member(this.readerNode);
    this.streams.limitRate(hostOf(this.readerNode), this.choice.between(14_000, 15_000));
    (await this.flooder()).sendRate = 3 * FLOOD;
    await this.rings.run(1000);
  }

  private async loseReader(fault: (reader: PacedMember) => void): Promise<void> {
    const reader = await this.holdingReader();
    const sender = await this.flooder();
    await this.rings.run(300);
    this.members.delete(reader);
    fault(reader);
    const isGone = (): boolean => !this.engine(this.senderNode).nodesOf(this.group).includes(this.readerNode);
    await this.rings.until(isGone, 'the reader leaves');
    await this.checkFullSpeed(sender, 200);
    // It has waited for the new ring.
    sender.longestRefusalMs = 0;
  }

  /** A reader just beyond the start of its hold, which reads too little to end it. */
  private async holdingReader(): Promise<PacedMember> {
    const reader = await this.member(this.readerNode);
    reader.readRate = 10;
    (await this.member(4, this.group, 8000)).mustSend = 330;
    await this.untilHeld([reader]);
    return reader;
  }

  private async untilHeld(readers: readonly PacedMember[]): Promise<void> {
    const holds = ({ backlog, failure }: PacedMember): boolean =>
      backlog.state === ReaderState.HOLDS || failure !== undefined;
    await this.rings.until(() => readers.some(holds), 'a hold');
    await this.rings.run(50);
  }

  private async watchOtherGroup(durationMs: number): Promise<void> {
    const reader = await this.member(this.readerNode, `${this.group} too`);
    const sender = await this.member(this.senderNode, `${this.group} too`);
    sender.sendRate = FLOOD / 2;
    for (let passed = 0; passed < durationMs; passed += MAX_OTHER_LATENCY_MS) {
      const { sent } = sender;
      await this.rings.run(MAX_OTHER_LATENCY_MS);
      const got = this.members.get(reader)!.get(sender.options.pid) ?? 0;
      this.check(got >= sent && sender.refused === 0, OTHERS, `${got} of ${sent} arrived, ${sender.refused} refused`);
    }
  }

  private checkNamed(readers: readonly PacedMember[]): void {
    for (const nodeId of [this.readerNode, this.senderNode]) {
      const text = this.engine(nodeId)
        .holds.conditions.map((one) => one.text)
        .join();
      const isNamed = readers.some(({ options }) => text.includes(`process ${options.pid} on node ${this.readerNode}`));
      this.check(isNamed, NAMED, `node ${nodeId} says "${text}"`);
    }
  }

  private async checkFullSpeed(sender: PacedMember, afterMs: number): Promise<void> {
    await this.rings.run(afterMs);
    const { sent } = sender;
    await this.rings.run(400);
    const rate = ((sender.sent - sent) * sender.options.messageBytes) / 400;
    this.check(rate > FLOOD / 2, ENDS, `the sender is limited to ${rate} bytes per millisecond`);
  }

  private async drain(): Promise<void> {
    const members = [...this.members.keys()];
    for (const { readRate, longestRefusalMs: ms, options } of members) {
      this.check(readRate < Infinity || ms < MAX_REFUSAL_MS, BRIEF, `process ${options.pid} waited ${ms} ms`);
    }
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
    for (const reader of readers) reader.readRate = this.choice.between(3000, 4000);
    return readers;
  }

  private async flooder(): Promise<PacedMember> {
    const sender = await this.member(this.senderNode);
    sender.sendRate = FLOOD;
    return sender;
  }

  private async member(nodeId: number, group = this.group, messageBytes = this.choice.between(1500, 8000)) {
    const { rings } = this;
    const pool = this.pools.get(nodeId) ?? new BacklogPool(this.limits);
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
