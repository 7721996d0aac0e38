import { partition, type NetworkFault } from '../../../../support/sim/faulty-conditions.js';
import { Random } from '../../../../../core/sdk/testing/random.js';
import { SimulatedRings, type SimulatedRingsOptions } from '../../../../support/sim/rings.js';
import type { SimSegment } from '../../../../support/sim/sim-segment.js';
import { FrameType } from '../../../../../core/totem/wire/header.js';
import { M1, W2, W5, W6, W7, checkWideGroups } from '../../rings/wide/checker.js';
import { Member } from '../../rings/wide/member.js';
import { QUICK_RING, type ServiceRunResult } from '../../../../system/sim/cluster-run.js';
import { Partings } from './partings.js';

const LOCAL = 'local';
/** A local message takes no longer on a ring without faults. */
const LOCAL_MS = 50;
/** Longer than a ring needs to notice a fault and form again. */
const REFORM_MS = 4000;
/** A gateway that receives no messages stays on this backbone for longer than its ring needs to split and merge. */
export const SLOW_BACKBONE = { ...QUICK_RING, consensusMs: 2 * REFORM_MS };

/** A pause of a gateway as the only fault, until the rings have recovered. */
interface Pause {
  readonly nodeId: number;
  readonly from: number;
  readonly until: number;
}

export function nodeIdsOf(ring: number, length: number): number[] {
  return Array.from({ length }, (_, at) => 100 * ring + at + 1);
}

export class RingsRun implements ServiceRunResult {
  readonly violations: { property: string; text: string }[] = [];
  readonly rings: SimulatedRings;
  readonly members: Member[] = [];
  readonly random: Random;
  /** The mean interval between messages, of all members together. */
  intervalMs = 40;
  groups: readonly string[] = ['wide-a', 'wide-b'];
  safeShare = 0.02;
  private isSending = true;
  private silent: readonly number[] = [];
  /** Since when no live member may have been seen to leave. */
  private hiddenSince = Infinity;
  /** Rings whose own network or nodes have had a fault. */
  private readonly disturbed = new Set<SimSegment>();
  private readonly paused = new Set<number>();
  private readonly pauses: Pause[] = [];
  /** By pid: when its node was killed or stopped. */
  private readonly retiredAt = new Map<number, number>();
  private readonly faults: [SimSegment, NetworkFault][] = [];

  constructor(seed: number, sizes: readonly number[], options: Partial<SimulatedRingsOptions> = {}) {
    this.random = new Random(seed, 'ring faults');
    const rings = sizes.map((size, ring) => [`ring${ring + 1}`, nodeIdsOf(ring, size)]);
    this.rings = new SimulatedRings({
      rings: Object.fromEntries(rings),
      wide: ['wide-*'],
      seed,
      parameters: QUICK_RING,
      ...options,
    });
  }

  async play(faults: (run: this) => Promise<void>): Promise<this> {
    const { rings } = this;
    try {
      rings.start();
      await this.settle();
      this.sendSoon();
      await rings.run(500);
      const partings = new Partings(rings, this.gateways);
      await faults(this);
      this.heal();
      await rings.run(REFORM_MS);
      await this.settle();
      this.burst();
      await rings.run(500);
      this.isSending = false;
      await rings.run(1000);
      this.check(partings);
    } catch (error) {
      const [text] = (error as Error).message.split('\n');
      this.violate(text!.includes('gateways') ? W7 : W2, (error as Error).message);
    } finally {
      rings.close();
    }
    return this;
  }

  get up(): number[] {
    return this.rings.nodeIds.filter((nodeId) => this.rings.isUp(nodeId) && !this.paused.has(nodeId));
  }

  get gateways(): number[] {
    return this.up.filter((nodeId) => this.rings.status(nodeId).role !== 'member');
  }

  /** W6 is checked from now on. */
  expectNoLeaves(): void {
    this.hiddenSince = Math.min(this.hiddenSince, this.rings.now);
  }

  /** One fault of one gateway, or a split that leaves each part of a ring a gateway. Then the rings recover. */
  async hiddenFault(): Promise<void> {
    const { rings, random } = this;
    this.expectNoLeaves();
    const gateway = random.pick(this.gateways);
    const ring = rings.ringOf(gateway);
    let pause: Omit<Pause, 'until'> | undefined;
    // Messages are on their way at the moment of the fault.
    this.burst();
    await rings.run(random.uniform(0, 4));
    switch (random.weighted({ kill: 3, upgrade: 2, cut: 3, down: 1, split: 2, pause: 3 })) {
      case 'pause':
        pause = { nodeId: gateway, from: rings.now };
        this.pause(gateway);
        break;
      case 'kill':
        this.kill(gateway);
        break;
      case 'upgrade':
        await this.stop(gateway);
        break;
      case 'cut':
        rings.backbone.partition([gateway]);
        break;
      case 'down':
        this.begin(rings.backbone, { kind: 'linkDown', nodes: rings.backbone.positionsOf([gateway]) });
        break;
      case 'split':
        this.disturbed.add(ring);
        ring.partition([gateway, ...this.up.filter((id) => rings.status(id).role === 'member' && random.chance(0.5))]);
    }
    await rings.run(random.pick([random.uniform(500, 2500), REFORM_MS]));
    this.heal();
    await rings.run(REFORM_MS);
    await this.settle();
    if (pause !== undefined) this.pauses.push({ ...pause, until: rings.now });
  }

  async anyFault(): Promise<void> {
    const { rings, random, up } = this;
    const nodeId = random.pick(random.chance(0.7) && this.gateways.length > 0 ? this.gateways : up);
    const ring = rings.ringOf(nodeId);
    this.burst();
    await rings.run(random.uniform(0, 4));
    const kind = random.weighted({
      kill: 3,
      stop: 1,
      pause: 1,
      split: 3,
      cutRing: 3,
      cutAny: 2,
      cutAll: 2,
      killSeveral: 1,
      staleGateway: 3,
      lose: 2,
      heal: 3,
      programs: 2,
    });
    if (kind === 'kill' && up.length > 1) this.kill(nodeId);
    else if (kind === 'stop' && up.length > 1) await this.stop(nodeId);
    else if (kind === 'pause' && up.length > 1) this.pause(nodeId);
    else if (kind === 'staleGateway' && up.length > 2) await this.resumeWhilePartnerFails(nodeId);
    else if (kind === 'killSeveral') {
      for (const gateway of this.gateways) if (gateway !== nodeId && random.chance(0.4)) this.kill(gateway);
    } else if (kind === 'split') {
      this.disturbed.add(ring);
      ring.partition(up.filter(() => random.chance(0.5)));
    } else if (kind === 'cutRing') rings.backbone.partition([...ring.nodes.keys()]);
    else if (kind === 'cutAny' || kind === 'cutAll') {
      const side = up.filter(() => random.chance(0.5));
      this.cut(side, kind === 'cutAll');
    } else if (kind === 'lose') this.lose(random.chance(0.5) ? ring : rings.backbone);
    else if (kind === 'heal') this.heal();
    else if (kind === 'programs') this.replacePrograms();
    await rings.run(random.logUniform(5, 5000));
    this.populate();
  }

  async faultUnderLoad(hasLoss: boolean): Promise<void> {
    const { rings, random } = this;
    if (hasLoss) this.begin(rings.backbone, { kind: 'loss', probability: 0.08 });
    await this.load();
    const side = this.up.filter(() => random.chance(0.5));
    const kind = random.pick(['cutAny', 'cutAll', 'kill']);
    if (kind !== 'kill') this.cut(side, kind === 'cutAll');
    else for (const gateway of this.gateways) if (side.includes(gateway)) this.kill(gateway);
    for (let round = 0; round < 5; round++) {
      this.burst();
      await rings.run(3);
    }
    await rings.run(random.uniform(1000, 5000));
  }

  /** A ring loses its forwarder and the only ring that has delivered its backlog. It is admitted beside the third ring. */
  async loseAllWhoDelivered(): Promise<void> {
    const { rings, random } = this;
    const [own, third] = random.shuffled([...rings.rings.values()]).map((ring) => this.gatewaysOf(ring));
    const { active } = rings.status(own![0]!);
    await this.loadWithoutDelivery([...own!, ...third!]);
    this.heal();
    rings.backbone.partition([active, ...third!]);
    this.kill(own!.find((gateway) => gateway !== active)!);
    await rings.run(REFORM_MS);
  }

  /** A ring splits and merges at one position, with a backlog that the other rings have delivered. Then both gateways lose their logs. */
  async mergeBeforeAdmission(): Promise<void> {
    const { rings, random } = this;
    const { backbone } = rings;
    const ring = random.pick([...rings.rings.values()]);
    const gateways = this.gatewaysOf(ring);
    await this.loadWithoutDelivery(gateways);
    this.disturbed.add(ring);
    ring.partition([random.pick(gateways)]);
    await rings.run(REFORM_MS);
    ring.partition([]);
    await rings.run(REFORM_MS / 2);
    for (const position of backbone.positionsOf(gateways))
      this.begin(backbone, partition([position], backbone.nodes.size));
    await rings.run(SLOW_BACKBONE.consensusMs + REFORM_MS);
  }

  /** Only the forwarders have the last batches, whose senders are on the other side. With `losesToken` that side sees no gap. */
  async splitBetweenGateways(losesToken: boolean): Promise<void> {
    const { rings, gateways } = this;
    const forwarders = gateways.filter((nodeId) => rings.status(nodeId).role === 'standby');
    const others = gateways.filter((nodeId) => !forwarders.includes(nodeId));
    if (losesToken) {
      // The batches wait for the token's last visit at the forwarders.
      const [from, to] = [rings.backbone.positionsOf(others), rings.backbone.positionsOf(forwarders)];
      this.begin(rings.backbone, { kind: 'delay', leastMs: 150, from, to });
      this.burst();
      await rings.run(30);
      this.begin(rings.backbone, { kind: 'loss', probability: 1, from: to, to: from });
      await this.load();
      await rings.run(150);
    } else await this.loadWithoutDelivery(others);
    this.heal();
    this.cut(forwarders, true);
    await rings.run(REFORM_MS);
  }

  /** Cuts off whole rings, or any gateways. */
  async splitBriefly(isWholeRing: boolean, ringCount = 1): Promise<void> {
    const { rings, random, gateways } = this;
    const { backbone } = rings;
    const side = isWholeRing
      ? random
          .shuffled([...rings.rings.values()])
          .slice(0, ringCount)
          .flatMap((ring) => this.gatewaysOf(ring))
      : random.shuffled(gateways).slice(0, random.between(1, 3));
    // The merge changes no record of a silent node, so nobody sees it leave for that reason.
    this.silent = this.up.filter(() => random.chance(0.5));
    await this.loadWithoutDelivery(side);
    this.heal();
    this.cut(side, false);
    const hasSplit = (nodeId: number): boolean => backbone.nodes.get(nodeId)!.node!.members.length < gateways.length;
    const end = rings.now + REFORM_MS;
    while (!side.every(hasSplit) && rings.now < end) await rings.run(1);
    // The smaller side has its ring first, and must not use it before the other has one too.
    this.begin(backbone, { kind: 'loss', probability: 1, to: backbone.positionsOf(side) });
    while (!gateways.every(hasSplit) && rings.now < end) await rings.run(1);
    this.heal();
    await rings.run(REFORM_MS);
    this.silent = [];
  }

  async restartWithLoss(gateway: number): Promise<void> {
    const { backbone } = this.rings;
    this.expectNoLeaves();
    this.kill(gateway);
    await this.rings.run(REFORM_MS);
    this.heal();
    this.intervalMs = 5;
    this.begin(backbone, {
      kind: 'loss',
      probability: 0.3,
      types: [FrameType.MCAST],
      to: backbone.positionsOf([gateway]),
    });
    await this.rings.run(REFORM_MS);
    this.intervalMs = 300;
  }

  async killGatewayOfEachRing(): Promise<void> {
    this.expectNoLeaves();
    await this.load();
    for (const ring of this.rings.rings.values()) this.kill(this.random.pick(this.gatewaysOf(ring)));
    await this.rings.run(REFORM_MS);
  }

  /** These gateways get the backbone's token but none of its messages, so the batches that they forward do not come back. */
  private async loadWithoutDelivery(gateways: readonly number[]): Promise<void> {
    const { backbone } = this.rings;
    this.begin(backbone, {
      kind: 'loss',
      probability: 1,
      types: [FrameType.MCAST],
      to: backbone.positionsOf(gateways),
    });
    await this.load();
  }

  private async load(): Promise<void> {
    for (let round = 0; round < 20; round++) {
      this.burst();
      await this.rings.run(this.random.uniform(1, 4));
    }
  }

  private gatewaysOf({ nodes }: SimSegment): number[] {
    return this.gateways.filter((nodeId) => nodes.has(nodeId));
  }

  /** A gateway returns with an old state, just as the one that has served its ring meanwhile is lost. */
  async resumeWhilePartnerFails(gateway: number): Promise<void> {
    const { rings, random } = this;
    const ring = rings.ringOf(gateway);
    this.pause(gateway);
    await rings.run(random.uniform(REFORM_MS / 2, 1.5 * REFORM_MS));
    const partners = this.gatewaysOf(ring);
    if (random.chance(0.3)) {
      this.resume(gateway);
      await rings.run(random.logUniform(1, 500));
    }
    this.burst();
    await rings.run(random.uniform(0, 4));
    // The other rings still get what the partners have forwarded.
    ring.partition(partners);
    await rings.run(random.logUniform(1, 300));
    for (const partner of partners) {
      if (random.chance(0.5)) this.kill(partner);
      else this.pause(partner);
    }
    this.resume(gateway);
    await rings.run(REFORM_MS);
  }

  pause(nodeId: number): void {
    this.disturbed.add(this.rings.ringOf(nodeId));
    this.paused.add(nodeId);
    this.rings.pause(nodeId);
  }

  resume(nodeId: number): void {
    if (this.paused.delete(nodeId)) this.rings.pause(nodeId, false);
  }

  kill(nodeId: number): void {
    this.retire(nodeId);
    this.rings.crash(nodeId);
  }

  heal(): void {
    const { rings } = this;
    for (const segment of [...rings.rings.values(), rings.backbone]) segment.partition([]);
    for (const [{ conditions, nodes }, fault] of this.faults.splice(0)) {
      conditions.end(fault);
      for (const node of nodes.values()) node.transport?.checkInterface(100);
    }
    for (const nodeId of this.paused) this.resume(nodeId);
    rings.start();
  }

  /** Waits until all nodes are connected and have their programs, and each ring has its gateways. */
  async settle(): Promise<void> {
    const { rings } = this;
    await rings.connected();
    await rings.until(
      () => [...rings.rings.values()].every((ring) => this.hasGateways(ring)),
      'the gateways of each ring',
    );
    await rings.connected();
    this.populate();
    await rings.run(100);
  }

  private hasGateways({ nodes }: SimSegment): boolean {
    const statuses = [...nodes.keys()].map((nodeId) => ({ nodeId, ...this.rings.status(nodeId) }));
    const gateways = statuses.filter(({ role }) => role !== 'member').map(({ nodeId }) => nodeId);
    const active = statuses.filter(({ role }) => role === 'active').map(({ nodeId }) => nodeId);
    const agrees = (status: (typeof statuses)[number]): boolean =>
      status.active === active[0] &&
      [status, status.rings.find(({ name }) => name === status.ring)].every(
        (view) => view?.gateways.join() === gateways.join(),
      );
    return gateways.length === 2 && active.length === 1 && statuses.every(agrees);
  }

  async stop(nodeId: number): Promise<void> {
    this.retire(nodeId);
    await this.rings.leave(nodeId);
  }

  private retire(nodeId: number): void {
    this.disturbed.add(this.rings.ringOf(nodeId));
    for (const member of this.members) {
      if (member.nodeId !== nodeId || !member.isAlive) continue;
      member.isAlive = false;
      this.retiredAt.set(member.pid, this.rings.now);
    }
  }

  private cut(side: readonly number[], isOnAllNetworks: boolean): void {
    const { backbone, rings } = this.rings;
    for (const segment of [backbone, ...(isOnAllNetworks ? rings.values() : [])]) {
      this.disturbed.add(segment);
      segment.partition(side);
    }
  }

  private lose(segment: SimSegment): void {
    this.begin(segment, { kind: 'loss', probability: this.random.logUniform(0.005, 0.1) });
  }

  private begin(segment: SimSegment, fault: NetworkFault): void {
    this.disturbed.add(segment);
    this.faults.push([segment, fault]);
    segment.conditions.begin(fault);
    for (const node of segment.nodes.values()) node.transport?.checkInterface(100);
  }

  /** Gives each node that lacks them a member of a wide group and one of a local group. */
  private populate(): void {
    const { rings, members, groups } = this;
    for (const nodeId of this.up) {
      if (!rings.node(nodeId).hub.ready) continue;
      for (const group of [groups[nodeId % groups.length]!, LOCAL]) {
        const member = members.find((one) => one.isAlive && one.nodeId === nodeId && one.group === group);
        (member ?? new Member(rings, members, nodeId, group)).join();
      }
    }
  }

  private replacePrograms(): void {
    for (const member of this.running) {
      if (this.random.chance(0.15)) member.leave();
      else if (this.random.chance(0.15)) member.exit();
    }
    this.populate();
  }

  private get running(): Member[] {
    return this.members.filter(({ isAlive, nodeId }) => isAlive && !this.paused.has(nodeId));
  }

  burst(): void {
    for (const member of this.running) this.send(member);
  }

  private send(member: Member): void {
    if (this.silent.includes(member.nodeId)) return;
    const bytes = this.random.chance(0.005) && member.group !== LOCAL ? 70_000 : this.random.between(8, 200);
    member.send(bytes, this.random.chance(this.safeShare));
  }

  private sendSoon(): void {
    const { rings, random } = this;
    rings.scheduler.call(rings.now + random.exponential(this.intervalMs), () => {
      const { running } = this;
      if (running.length > 0 && this.isSending) this.send(random.pick(running));
      this.sendSoon();
    });
  }

  private check(partings: Partings): void {
    const { members, rings } = this;
    const wide = members.filter(({ group }) => group !== LOCAL);
    checkWideGroups(wide, (property, text) => this.violate(property, text));
    for (const member of wide) this.checkLeaves(member);
    for (const member of wide) this.checkBystanders(member, partings);
    for (const { name, seen, nodeId } of members.filter(({ group }) => group === LOCAL)) {
      const ring = rings.ringOf(nodeId);
      for (const event of seen) {
        const nodes = event.kind === 'message' ? [event.message.sender] : event.members;
        if (nodes.some((other) => !ring.nodes.has(other.nodeId)))
          this.violate(W5, `${name} saw a node of another ring`);
        if (event.kind === 'message' && !this.disturbed.has(ring) && event.at - event.message.at > LOCAL_MS) {
          this.violate(W5, `${name} waited ${(event.at - event.message.at).toFixed(0)} ms for a local message`);
        }
      }
    }
  }

  /** A ring that has had a fault of its own is left to W6. */
  private checkBystanders({ name, seen, nodeId: own }: Member, partings: Partings): void {
    for (const { at, left } of seen.filter((event) => event.kind === 'membership')) {
      for (const { nodeId, reason } of left) {
        const pair = [own, nodeId];
        if (reason !== 'node down' || pair.some((one) => this.disturbed.has(this.rings.ringOf(one)))) continue;
        if (partings.stayedTogether(pair, at))
          this.violate(M1, `${name} saw node ${nodeId} leave at ${at.toFixed(0)} ms`);
      }
    }
  }

  /** A paused node and the others see each other leave, but only once. */
  private checkLeaves({ name, seen, nodeId: own }: Member): void {
    const excused = new Map<number, Pause>();
    for (const event of seen) {
      if (event.kind !== 'membership' || event.at < this.hiddenSince) continue;
      const pause = this.pauses.find(({ from, until }) => from <= event.at && event.at <= until);
      for (const { pid, nodeId } of event.left) {
        if (event.at >= (this.retiredAt.get(pid) ?? Infinity)) continue;
        if (pause && [own, nodeId].includes(pause.nodeId) && excused.get(pid) !== pause) excused.set(pid, pause);
        else this.violate(W6, `${name} saw process ${pid} of node ${nodeId} leave at ${event.at.toFixed(0)} ms`);
      }
    }
  }

  violate(property: string, text: string): void {
    if (this.violations.length < 200) this.violations.push({ property, text });
  }
}
