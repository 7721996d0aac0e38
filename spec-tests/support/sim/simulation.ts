import type { Severity } from '../../../core/base/logger.js';
import { tuningPlugin } from '../../../core/services/tuning/index.js';
import { VirtualLinks } from './virtual-links.js';
import { encodeRingSeq, ringIdKey } from '../../../core/totem/srp/ring-seq.js';
import type { Ending, ProcessInfo } from './checker/history.js';
import { FaultyConditions, type NetworkFault } from './faulty-conditions.js';
import { FaultyNetwork } from './faulty-network.js';
import type { Property } from './checker/violation.js';
import {
  lastingCut,
  lastingGroups,
  type Episode,
  type Messages,
  type NodeFault,
  type Plan,
  type ServiceTraffic,
  type Traffic,
} from './plan.js';
import { Probe, probePlugin } from './probe.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { Recorder } from './recorder.js';
import { Scheduler } from '../../../core/sdk/testing/scheduler.js';
import { aisService } from './services/ais-load.js';
import { cpgService } from './services/cpg-load.js';
import { quorumService } from './services/quorum-load.js';
import { ServicesInRun } from './services/services-in-run.js';
import type { SimService } from './services/service-load.js';
import { CopyChecks } from '../../../core/sdk/testing/copies/checks.js';
import { SimNode, type LinkBindings } from '../../../core/sdk/testing/sim-node.js';
import { LeaseRelay } from '../../../core/totem/net/lease-relay.js';
import { TuningWatch } from './tuning-watch.js';
import { turn } from '../../../core/sdk/testing/turn.js';
import { FaultyHosts } from './faulty-hosts.js';
import { FaultyTransport } from './faulty-transport.js';

/** The longest time until a node detects that its interface went down or came up. */
const DOWNCHECK_MS = 1000;
/** More steps per node and virtual second than this indicate a packet storm. */
const STORM_STEPS = 20_000;
/** More steps per node than the busiest runs take: such a run would not end in a useful time. */
const MAX_STEPS = 5_000_000;
/** In this time a ring without faults delivers something, if anything waits. */
const DRAIN_MS = 5000;
const KNOWN_SERVICES = [cpgService, quorumService, aisService];
const NODE_FAULTS: ReadonlySet<string> = new Set(['crash', 'leave', 'pause', 'lie', 'jump', 'disk']);

export interface SimulationOptions {
  /** Services that plans may name, besides those that are always known. */
  readonly services?: readonly SimService[];
  readonly traceFrames?: boolean;
  /** The run is aborted, as a violation, after this many steps per node; 5 million if missing. */
  readonly maxSteps?: number;
  readonly log?: (at: number, nodeId: number, severity: Severity, subsystem: string, text: string) => void;
}

/** The execution of a plan: a cluster, its faults and its traffic, in virtual time. */
export class Simulation {
  readonly scheduler = new Scheduler();
  readonly recorder: Recorder;
  readonly nodes: SimNode[];
  private readonly network: FaultyNetwork;
  private readonly conditions: FaultyConditions;
  /** Of each link, where the nodes have several. */
  private readonly links: readonly FaultyNetwork[];
  private readonly hosts: FaultyHosts;
  private readonly random: Random;
  private readonly probes: (Probe | undefined)[];
  /** Nodes that have to stay down. */
  private readonly gone = new Set<number>();
  private readonly services: ServicesInRun;
  private readonly tunings: TuningWatch;
  private readonly maxSteps: number;
  private stormed = false;
  /** In the present step something ran that may have settled a promise. */
  private ran = false;
  /** The number of graceful leaves in progress. */
  private leaving = 0;

  constructor(
    private readonly plan: Plan,
    options: SimulationOptions = {},
  ) {
    const { nodes, network } = plan;
    this.random = new Random(plan.seed, 'run');
    this.maxSteps = options.maxSteps ?? MAX_STEPS;
    this.recorder = new Recorder(this.scheduler, options.traceFrames ?? false);
    this.conditions = new FaultyConditions(nodes.length, this.random.split('conditions'));
    this.network = new FaultyNetwork(
      this.scheduler,
      network,
      this.conditions,
      this.random.split('network'),
      this.recorder,
    );
    this.links = Array.from({ length: plan.links?.count ?? 0 }, (_, link) => this.linkNetwork(link));
    const mute = nodes.flatMap(({ hosts }, position) => (hosts?.mute === true ? [position] : []));
    this.hosts = new FaultyHosts(
      this.links.length > 0 ? this.links : [this.network],
      nodes.map(({ nodeId }) => nodeId),
      mute,
    );
    this.probes = nodes.map(() => undefined);
    const known = [...KNOWN_SERVICES, ...(options.services ?? [])];
    const nodeIds = nodes.map((node) => node.nodeId);
    this.services = new ServicesInRun(plan.services, known, this.recorder, this.scheduler, nodeIds, plan.parameters);
    this.tunings = new TuningWatch(plan, this.recorder, (position) => this.nodes[position]!.node);
    const { log } = options;
    const peers = nodes.map(({ nodeId }) => ({ nodeId, address: `10.0.${nodeId >>> 8}.${nodeId & 255}` }));
    const positionOf = new Map(nodes.map(({ nodeId }, position) => [nodeId, position]));
    const copyChecks = new CopyChecks((problem) => this.recorder.problem('equal copies', problem));
    this.nodes = nodes.map(
      ({ nodeId, littleEndian, clockRate, tuning, hosts }, position) =>
        new SimNode(position, {
          options: {
            nodeId,
            peers,
            parameters: {
              ...plan.parameters,
              ...(hosts && { hostTimeoutMs: hosts.timeoutMs ?? 0, detectsExits: hosts.timeoutMs !== 0 }),
            },
            netmtu: plan.netmtu,
            littleEndian,
            ...(tuning && { tuning }),
            firstSeq: plan.firstSeq,
            firstTokenSeq: plan.firstTokenSeq,
          },
          clockRate,
          // Links need room for the padding of a frame's last fragment, and large frames for messages whose last fragment comes first.
          memory: [Math.ceil((plan.netmtu + (plan.links ? 640 : 64)) / 64) * 64, plan.slots, plan.links && 48],
          scheduler: this.scheduler,
          openTransport: (host) =>
            plan.links
              ? this.openLinks(position, host)
              : new FaultyTransport(host.frames, this.network, position, positionOf, host.guard),
          hosts: this.hosts,
          recorder: this.recorder,
          copyChecks,
          random: this.random.split(`node ${position}`),
          plugins: (life) => [
            { plugin: probePlugin((ring) => this.probe(position, life, ring)) },
            {
              plugin: tuningPlugin(
                () => this.nodes[position]!.node!,
                (ringId, agreed) => this.tunings.tuned(position, life, ringId, agreed),
              ),
            },
            ...this.services.plugins(nodeId, nodeIds).map((plugin) => ({ plugin })),
          ],
          capabilities: () => this.services.capabilities(),
          ran: () => (this.ran = true),
          ...(log && {
            log: (node, severity, subsystem, text) => log(this.scheduler.now, node, severity, subsystem, text),
          }),
        }),
    );
  }

  private openLinks(node: number, host: LinkBindings): VirtualLinks {
    const { links, nodes, parameters } = this.plan;
    const nodeIds = nodes.map(({ nodeId }) => nodeId);
    const transport = VirtualLinks.make({
      ...host,
      links: links!,
      networks: this.links,
      node,
      nodeIds,
      tokenMs: parameters.tokenMs,
    });
    const leases = new LeaseRelay(nodeIds[node]!, (silent) => transport.relay.suspect(silent));
    this.hosts.relays.set(node, leases);
    transport.relay.attach({
      members: () => this.nodes[node]!.node?.members ?? [],
      routesChanged: (routes) => {
        leases.routes = routes;
        this.nodes[node]!.node?.relaysChanged(routes ?? null);
      },
    });
    return transport;
  }

  private linkNetwork(link: number): FaultyNetwork {
    const { plan, recorder } = this;
    const random = this.random.split(`link ${link}`);
    const { length } = plan.nodes;
    const conditions = new FaultyConditions(length, random.split('conditions'));
    // Packets of links are not frames, so they are only counted.
    const observer = { sent: () => void recorder.packetsSent++, arrived: () => undefined, lost: () => undefined };
    const traits = { ...plan.network, isSealed: true };
    return new FaultyNetwork(this.scheduler, traits, conditions, random.split('network'), observer);
  }

  /** The networks that a fault affects. */
  private conditionsOf({ link }: Pick<Episode, 'link'>): readonly FaultyConditions[] {
    if (this.links.length === 0) return [this.conditions];
    return this.links.filter((_, number) => link === undefined || link === number).map(({ conditions }) => conditions);
  }

  private storeRingSeqs(): void {
    for (const [position, { nodeId, storedRingSeq }] of this.plan.nodes.entries()) {
      if (storedRingSeq === undefined) continue;
      this.nodes[position]!.disk.put(ringIdKey(nodeId), encodeRingSeq(storedRingSeq));
    }
  }

  /** The required state at the end of the run; undefined if it was aborted. */
  get ending(): Ending | undefined {
    if (this.stormed) return undefined;
    const { nodes } = this.plan;
    const alive = lastingGroups(this.plan).map((group) => group.filter((position) => !this.gone.has(position)));
    return {
      components: alive.map((group) => group.map((position) => nodes[position]!.nodeId)),
      quietSince: this.plan.quietAt,
      boundMs: this.plan.boundMs,
    };
  }

  /** The properties of this run's services. */
  get properties(): readonly Property[] {
    return this.services.properties;
  }

  /** Executes the plan. */
  async run(): Promise<void> {
    const { plan, scheduler } = this;
    this.storeRingSeqs();
    plan.nodes.forEach(({ startAt }, position) => scheduler.call(startAt, () => this.start(position)));
    for (const episode of plan.episodes) this.schedule(episode);
    plan.traffic.forEach((traffic, i) => this.scheduleTraffic(traffic, this.random.split(`traffic ${i}`)));
    for (const [i, traffic] of plan.services.entries()) {
      this.scheduleClients(i, traffic, this.random.split(`clients ${i}`));
    }
    scheduler.call(plan.quietAt, () => this.quieten());
    await this.runUntil(plan.endAt);
    await this.drain();
    this.services.end();
    this.tunings.end();
    for (const node of this.nodes) node.dispose();
  }

  private async runUntil(end: number): Promise<void> {
    const { scheduler } = this;
    let second = scheduler.now;
    let stepsThen = scheduler.steps;
    while (scheduler.next <= end && !this.stormed) {
      this.ran = false;
      scheduler.step();
      // Lets pending promises settle before time advances.
      if (this.leaving > 0 || (this.ran && (this.services.waiting || this.services.inTurns))) await turn();
      if (scheduler.now >= second + 1000) {
        second = scheduler.now;
        stepsThen = scheduler.steps;
      } else if (scheduler.steps - stepsThen > STORM_STEPS * this.nodes.length) {
        this.stopStorm(`more than ${STORM_STEPS} steps per node within a second`);
      }
      if (scheduler.steps > this.maxSteps * this.nodes.length) {
        this.stopStorm(`more than ${this.maxSteps} steps per node in total`);
      }
    }
    if (!this.stormed) scheduler.now = end;
  }

  /** An overloaded ring gets extra time to drain, as long as its membership is stable and it makes progress. */
  private async drain(): Promise<void> {
    const { recorder, scheduler } = this;
    const progress = (): number => recorder.ownDelivered + recorder.clientEvents;
    // A message of many frames can take longer than one DRAIN_MS.
    const waiting = (): number => this.nodes.reduce((sum, { node }) => sum + (node?.ringCounters.waiting ?? 0), 0);
    const isBusy = (): boolean => recorder.outstanding > 0 || this.services.waiting || waiting() > 0;
    if (!isBusy() || this.plan.byzantine) return;
    const rings = recorder.rings;
    let [before, waited] = [-1, 0];
    const getsOn = (): boolean => progress() > before || waiting() < waited;
    while (isBusy() && getsOn() && recorder.rings === rings && !this.stormed) {
      [before, waited] = [progress(), waiting()];
      await this.runUntil(scheduler.now + DRAIN_MS);
    }
    // The last sender has its last message; the others get it now.
    await this.runUntil(scheduler.now + DRAIN_MS);
  }

  private probe(position: number, life: ProcessInfo, ring: ConstructorParameters<typeof Probe>[0]): Probe {
    const bursts = this.plan.traffic.filter((traffic) => traffic.kind === 'atChange' && traffic.node === position);
    const random = this.random.split(`bursts of ${life.index}`);
    const probe: Probe = new Probe(ring, this.recorder, life.index, {
      changed: (moment) => {
        // When the node has installed the ring.
        if (moment === 'regular') {
          this.scheduler.call(this.scheduler.now, () => this.tunings.ringChanged(position, life));
        }
        if (this.scheduler.now > this.plan.quietAt) return;
        for (const burst of bursts) {
          if (burst.kind !== 'atChange' || burst.moment !== moment) continue;
          for (let i = 0; i < burst.count; i++) send(probe, burst, random, burst.now);
        }
      },
    });
    this.probes[position] = probe;
    return probe;
  }

  private start(position: number): void {
    const node = this.nodes[position]!;
    if (node.running || this.gone.has(position)) return;
    node.start();
    const { node: running, life } = node;
    if (running === undefined) return;
    running.onSynchronized(() => this.probes[position]!.synchronized());
    const random = this.random.split(`clients of ${life!.index}`);
    this.services.begin(position, { process: life!, node: running, clock: node.clock!, random });
  }

  /** Schedules the clients' actions, which run whenever their node does. */
  private scheduleClients(entry: number, { node, at, until, everyMs }: ServiceTraffic, random: Random): void {
    const { scheduler } = this;
    const next = (): void => {
      if (scheduler.now >= until) return;
      if (this.sender(node) !== undefined) {
        this.services.act(entry);
        this.ran = true;
      }
      scheduler.call(scheduler.now + random.exponential(everyMs), next);
    };
    scheduler.call(at, next);
  }

  private schedule(episode: Episode): void {
    const { scheduler } = this;
    if (NODE_FAULTS.has(episode.fault.kind)) {
      const fault = episode.fault as NodeFault;
      scheduler.call(episode.at, () => this.strike(fault, episode.until));
      return;
    }
    const fault = episode.fault as NetworkFault;
    scheduler.call(episode.at, () => {
      this.recorder.note(-1, `begins: ${JSON.stringify(fault)}`);
      for (const conditions of this.conditionsOf(episode)) conditions.begin(fault);
      this.interfacesChange(fault);
      scheduler.call(Math.min(episode.until, this.plan.quietAt), () => {
        this.recorder.note(-1, `ends: ${fault.kind}`);
        for (const conditions of this.conditionsOf(episode)) conditions.end(fault);
        this.interfacesChange(fault);
      });
    });
  }

  private interfacesChange(fault: NetworkFault): void {
    if (fault.kind !== 'linkDown') return;
    for (const node of fault.nodes) this.nodes[node]!.transport?.checkInterface(this.random.uniform(0, DOWNCHECK_MS));
  }

  private strike(fault: NodeFault, until: number): void {
    const { scheduler, recorder } = this;
    const node = this.nodes[fault.node]!;
    if (fault.kind === 'disk') {
      recorder.note(-1, `the disk of node ${node.nodeId}: ${fault.trouble}`);
      node.disk.trouble = fault.trouble;
      scheduler.call(Math.min(until, this.plan.quietAt), () => (node.disk.trouble = undefined));
      return;
    }
    const { life } = node;
    if (!node.running || life === undefined) return;
    switch (fault.kind) {
      case 'crash':
        node.crash();
        this.comesBack(fault.node, until, fault.loseStore);
        return;
      case 'leave':
        // A paused process cannot send a leave message.
        if (node.paused) return;
        this.leaving++;
        void node.leave().then(() => {
          this.leaving--;
          this.comesBack(fault.node, until, false);
        });
        return;
      case 'pause':
        if (node.paused) return;
        recorder.note(life.index, 'is paused');
        recorder.paused(life.index, true);
        node.pause(fault.host);
        scheduler.call(Math.min(until, this.plan.quietAt), () => {
          if (node.life !== life || !node.paused) return;
          recorder.note(life.index, 'resumes');
          recorder.paused(life.index, false);
          node.resume(fault.framesFirst);
        });
        return;
      case 'lie':
        recorder.note(
          life.index,
          `gets a report that the process of node ${this.nodes[fault.about]!.nodeId} has ended`,
        );
        this.hosts.lie(fault.node, fault.about);
        return;
      case 'jump':
        recorder.note(life.index, `its clock jumps ${fault.byMs.toFixed(1)} ms`);
        node.clock?.jump(fault.byMs);
        node.threadClock?.jump(fault.byMs);
    }
  }

  private comesBack(position: number, until: number, loseStore: boolean): void {
    if (until === Infinity && this.nodes.length - this.gone.size > 1) {
      this.gone.add(position);
      return;
    }
    this.scheduler.call(Math.min(until, this.plan.quietAt), () => {
      if (loseStore && !this.isRemembered(position)) {
        this.nodes[position]!.disk.clear();
        this.recorder.storeLost(this.nodes[position]!.nodeId);
      }
      this.start(position);
    });
  }

  /**
   * Whether another node is still in a ring with this one. The node must not lose its ring id then: Totem relies on stable storage,
   * and members of the first ring would meet a second ring with the same id.
   */
  private isRemembered(position: number): boolean {
    const { nodeId } = this.nodes[position]!;
    return this.nodes.some((node) => node.node?.members.includes(nodeId) === true);
  }

  private stopStorm(text: string): void {
    this.stormed = true;
    this.recorder.problem('no storm', `${text}: ${this.recorder.framesSent} frames were sent so far`);
  }

  private quieten(): void {
    this.recorder.note(-1, 'all faults end');
    for (const conditions of this.conditionsOf({})) {
      conditions.clear();
      conditions.begin(lastingCut(this.plan));
    }
    for (const node of this.nodes) {
      node.transport?.checkInterface(this.random.uniform(0, DOWNCHECK_MS));
      if (!node.paused) continue;
      this.recorder.paused(node.life!.index, false);
      node.resume(true);
    }
  }

  private scheduleTraffic(traffic: Traffic, random: Random): void {
    const { scheduler } = this;
    if (traffic.kind === 'burst') {
      scheduler.call(traffic.at, () => {
        for (let i = 0; i < traffic.count; i++) send(this.sender(traffic.node), traffic, random, false);
      });
    } else if (traffic.kind === 'steady') {
      const next = (): void => {
        if (scheduler.now >= traffic.until) return;
        send(this.sender(traffic.node), traffic, random, false);
        scheduler.call(scheduler.now + random.exponential(traffic.everyMs), next);
      };
      scheduler.call(traffic.at, next);
    }
  }

  /** The probe of a running node; a node that is down or paused sends nothing. */
  private sender(position: number): Probe | undefined {
    const node = this.nodes[position]!;
    return node.running && !node.paused ? this.probes[position] : undefined;
  }
}

function send(probe: Probe | undefined, messages: Messages, random: Random, now: boolean): void {
  const bytes = random.between(messages.leastBytes, messages.mostBytes);
  const safe = random.chance(messages.safe);
  if (now) probe?.sendNow(bytes, safe);
  else probe?.send(bytes, safe);
}
