import type { Timer } from 'chorale/sdk/engine';
import {
  hasSeveralSupplies,
  leavesPowerOff,
  powerCycleOf,
  restorePower,
  type PowerCycle,
} from '../agents/power-cycle.js';
import type { AgentWork } from '../agents/agents.js';
import type { ConfiguredNode } from '../configuration/types.js';
import type { Dependencies } from '../node/dependencies.js';
import type { Domain } from '../domain/domain.js';
import { verdictOf } from '../evidence/verdict.js';

const RETRY_MS = 10_000;
/** Much later, a person may be working on the machine. */
const RETRY_FOR_MS = 600_000;
/** A lost executor may only be cut off. Its agent would fail if the machine came on before it has seen it off. */
const ORPHAN_WAIT_MS = 15_000;

interface Victim {
  readonly node: ConfiguredNode;
  /** Undefined if a lost executor has begun the cycle, which can then be that of any method. */
  readonly cycles: readonly PowerCycle[] | undefined;
  readonly failedAt: number;
  nextAt: number;
  running?: { readonly isExclusive: boolean; readonly kill: () => void };
}

/** Switches on the machines whose power cycle has ended halfway, and is not repeated. That needs no quorum, and may restore it. */
export class PowerRestorer {
  /** By node id. */
  private readonly victims = new Map<number, Victim>();
  private readonly timer: Timer;
  private isStopping = false;

  constructor(private readonly dependencies: Dependencies) {
    this.timer = dependencies.clock.timer(dependencies.changed);
  }

  /** The machines that may be off. */
  get nodes(): ConfiguredNode[] {
    return [...this.victims.values()].map(({ node }) => node);
  }

  add(node: ConfiguredNode, cycles: Victim['cycles']): void {
    const now = this.dependencies.clock.now();
    const nextAt = cycles === undefined ? now + ORPHAN_WAIT_MS : now;
    this.forget(node.nodeId);
    this.victims.set(node.nodeId, { node, cycles, failedAt: now, nextAt });
  }

  /** Takes over from an executor that is lost. */
  adopt(nodeId: number): void {
    const { configuration, inventory } = this.dependencies;
    const node = configuration().nodes.find((one) => one.nodeId === nodeId);
    if (this.isStopping || this.victims.has(nodeId)) return;
    if (node?.methods.some((method) => powerCycleOf(method, node, inventory))) this.add(node, undefined);
  }

  forget(nodeId: number): void {
    this.victims.get(nodeId)?.running?.kill();
    this.victims.delete(nodeId);
  }

  /** Each machine that this daemon has switched gets one last try. */
  stop(): void {
    this.isStopping = true;
    for (const [nodeId, { cycles }] of this.victims) if (cycles === undefined) this.forget(nodeId);
  }

  /** `isRepeated`: whether a further attempt against the node will follow. */
  update(domain: Domain, isRepeated: (nodeId: number) => boolean): void {
    const { clock, quorum } = this.dependencies;
    const now = clock.now();
    let nextAt = Infinity;
    for (const [nodeId, victim] of this.victims) {
      // The next attempt ends with the machine on, and would cut its power once more if it were on already.
      const awaitsAttempt = isRepeated(nodeId) && !this.isStopping;
      const isExclusive = quorum.quorate && domain.isComplete && domain.state.stateOf(nodeId) !== 'victim';
      if (awaitsAttempt || (victim.running?.isExclusive && !isExclusive)) {
        victim.running?.kill();
        delete victim.running;
      }
      if (this.isObsolete(victim, domain)) this.forget(nodeId);
      else if (awaitsAttempt) continue;
      else if (now < victim.nextAt && !this.isStopping) nextAt = Math.min(nextAt, victim.nextAt);
      else victim.running ??= { isExclusive, kill: this.restore(victim, isExclusive) };
    }
    if (nextAt < Infinity) this.timer.start(Math.ceil(nextAt - now));
  }

  private isObsolete({ node, cycles, failedAt }: Victim, { members, state }: Domain): boolean {
    const { clock, contact } = this.dependencies;
    const ageMs = clock.now() - failedAt;
    if (ageMs > 2 * RETRY_FOR_MS || (cycles === undefined && state.stateOf(node.nodeId) === 'fenced')) return true;
    // The node has run and was stopped since, so an operator may have switched it off.
    const hasRun = cycles?.every(({ hasPowerAgain }) => hasPowerAgain) ?? true;
    const record = state.records.get(node.nodeId);
    if (hasRun && record?.state === 'outside' && record.hasStopped) return true;
    // The ring keeps a node for a while after its power is cut, and a machine also runs on one of two supplies.
    const isRunning = members.includes(node.nodeId) && ageMs > 2 * contact.timeoutMs;
    return isRunning && !(cycles ?? this.cyclesOf(node)).some(hasSeveralSupplies);
  }

  /** No executor runs a method without evidence, and its plug may be that of another machine. */
  private cyclesOf(node: ConfiguredNode): PowerCycle[] {
    const { inventory } = this.dependencies;
    // The lost executor may have used that method, and two devices can report the same power.
    if (node.methods.some((method) => leavesPowerOff(method, node, inventory))) return [];
    return node.methods
      .filter((method) => !['none', 'pending'].includes(verdictOf(method, node, inventory).evidence))
      .flatMap((method) => powerCycleOf(method, node, inventory) ?? []);
  }

  private restore(victim: Victim, isExclusive: boolean): () => void {
    const { agents, clock, log, changed } = this.dependencies;
    const { nodeId, name } = victim.node;
    return agents.run(this.switchOn(victim, isExclusive), (error) => {
      delete victim.running;
      victim.nextAt = clock.now() + RETRY_MS;
      const isLast = this.isStopping || victim.nextAt > victim.failedAt + RETRY_FOR_MS;
      if (error === undefined || isLast) this.victims.delete(nodeId);
      if (error !== undefined && isLast)
        log.log('warning', `${name} may have stayed off after its fencing: ${error}. Check its power`);
      changed();
    });
  }

  private *switchOn({ node, cycles }: Victim, isExclusive: boolean): AgentWork<string | undefined> {
    const { inventory, log } = this.dependencies;
    // Work that needs no agent would otherwise end within `update`.
    yield { waitMs: 0 };
    if (cycles === undefined)
      for (const { device } of node.methods.flatMap(({ uses }) => uses)) yield* inventory.metadataOf(device);
    const switched = (): void => log.log('notice', `${node.name} is switched on after an unfinished power cycle`);
    // A stop must not wait behind a monitor that hangs. At other times, the fencing of another node comes first.
    const options = { nodeName: node.name, isUrgent: this.isStopping, isExclusive, switched };
    let error: string | undefined;
    for (const cycle of cycles ?? this.cyclesOf(node))
      error = (yield* restorePower(cycle, inventory, options)) ?? error;
    return error;
  }
}
