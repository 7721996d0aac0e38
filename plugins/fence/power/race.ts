import type { AgentWork } from '../agents/agents.js';
import { delayMsOf, switchesOff, valueOf } from '../agents/arguments.js';
import { hasAction } from '../agents/metadata.js';
import { portStateOf } from '../agents/output.js';
import { isAnswer } from '../agents/queries.js';
import type { DeviceUse, Method } from '../configuration/types.js';
import type { Dependencies } from '../node/dependencies.js';
import { withStatusListener } from '../evidence/checks.js';

/** The share of `two_node_delay` by which the preferred node may be late for its slot. */
const TOLERANCE = 0.2;
/** The same if it asks for the status first. The other node's own question delays that node too. */
const STATUS_TOLERANCE = 0.4;

/** A part of each period, from the period's start. */
type Slot = readonly [fromMs: number, toMs: number];

/**
 * Both halves of a split cluster of two are quorate, and a device completes a command whose sender has lost power. Three rules keep
 * their commands apart without messages:
 *
 * - The nodes begin methods in alternating time slots, counted from the loss that both have seen. That covers attempts that fail.
 * - The node that yields first waits for the device's answer to `status`, and then for the preferred node. That covers agents that
 *   hang until a device is back, and devices that are slower than the gap between the slots.
 * - With separate devices, that answer says nothing about the preferred node's device, so that node asks its own first.
 */
export class Race {
  private readonly isPreferred: boolean;
  private readonly hasSeparateDevices: boolean;
  private readonly gapMs: number;
  private readonly leadMs: number;
  private readonly periodMs: number;
  private readonly preferredSlot: Slot;
  /** The `delay` of the preferred node's first agent. Slots apply to the time at which such a delay ends. */
  private readonly baseDelayMs: number;
  private returnedAt: number | undefined;
  /** By method: the longest time that its devices have needed to answer or fail. */
  private readonly durations = new Map<string, number>();

  /** @param startedAt the origin of the slots, if not the first attempt: each half of a frozen pair is unfrozen at its own time */
  constructor(
    private readonly dependencies: Dependencies,
    victim: number,
    private startedAt?: number,
  ) {
    const { nodes, twoNodeDelayMs } = dependencies.configuration();
    const methodsOf = (target: number) => nodes.find(({ nodeId }) => nodeId === target)?.methods ?? [];
    const devicesOf = (target: number): string =>
      methodsOf(target)
        .flatMap(({ uses }) => uses.map((use) => valueOf(use, 'ip', 'ipaddr') ?? use.device.name))
        .join();
    this.hasSeparateDevices = devicesOf(victim) !== devicesOf(dependencies.nodeId);
    const delayAgainst = (target: number): number => {
      const [first] = methodsOf(target);
      return first === undefined ? 0 : delayMsOf(first.uses[0]!);
    };
    const [own, other] = [delayAgainst(victim), delayAgainst(dependencies.nodeId)];
    this.isPreferred = own === other ? dependencies.nodeId < victim : own < other;
    this.baseDelayMs = Math.min(own, other);
    this.gapMs = twoNodeDelayMs;
    this.leadMs = Math.max(twoNodeDelayMs, Math.abs(own - other));
    this.periodMs = this.leadMs + 2 * this.gapMs;
    const tolerance = this.hasSeparateDevices ? STATUS_TOLERANCE : TOLERANCE;
    this.preferredSlot = [0, this.leadMs - (1 - tolerance) * this.gapMs];
  }

  /** The victim has been back on the ring, where only one node fences. */
  get isOver(): boolean {
    return this.returnedAt !== undefined;
  }

  end(): void {
    this.returnedAt ??= this.dependencies.clock.now();
  }

  /** A `MethodGate`. */
  *awaitTurn(method: Method, nodeName: string): AgentWork<string | undefined> {
    const { clock, inventory } = this.dependencies;
    for (const { device } of method.uses) yield* inventory.metadataOf(device);
    this.startedAt ??= clock.now();
    const delayMs = delayMsOf(method.uses[0]!) - this.baseDelayMs;
    let error: string | undefined;
    // The other node's last command may still be under way.
    if (this.returnedAt !== undefined) yield* wait(this.returnedAt + this.gapMs - clock.now());
    else if (this.isPreferred) {
      if (this.hasSeparateDevices) error = yield* this.probe(method, nodeName);
      if (error === undefined) yield* this.awaitSlot(this.preferredSlot, delayMs);
    } else error = yield* this.giveWay(method, nodeName, delayMs);
    return error;
  }

  private *giveWay(method: Method, nodeName: string, delayMs: number): AgentWork<string | undefined> {
    const { durations, gapMs, leadMs, periodMs } = this;
    const { clock, configuration } = this.dependencies;
    const isRepeated = durations.has(method.name);
    // In the first attempt, this node asks when the preferred node switches.
    if (!isRepeated) yield* this.awaitSlot(this.preferredSlot, 0);
    const askedAt = clock.now();
    const off = new Set<DeviceUse>();
    const error = yield* withStatusListener(this.probe(method, nodeName), (use, result) => {
      if (portStateOf(result) === 'off') off.add(use);
    });
    const tookMs = clock.now() - askedAt;
    durations.set(method.name, Math.max(tookMs, durations.get(method.name) ?? 0));
    if (error !== undefined) return error;
    // The preferred node may just have missed the device's return, and then needs a whole attempt.
    const calls = this.hasSeparateDevices ? 2 : 1;
    const attemptMs = [...durations.values()].reduce((sum, ms) => sum + calls * ms + periodMs, configuration().retryMs);
    // A node that is off makes no attempt, and may be waiting for the "on" of a power cycle that has failed halfway.
    const isOff = method.uses.every((use) => !switchesOff(use) || off.has(use));
    const needsAttempt = !isOff && (isRepeated || tookMs > (1 - TOLERANCE) * gapMs);
    yield* wait((needsAttempt ? attemptMs : 0) + leadMs - delayMs);
    yield* this.awaitSlot([leadMs, leadMs + gapMs], delayMs);
    return undefined;
  }

  /** The error if a device does not answer. An agent without metadata may reject the question, and still be able to fence. */
  private *probe({ uses }: Method, nodeName: string): AgentWork<string | undefined> {
    const { inventory, configuration } = this.dependencies;
    for (const use of uses.filter(switchesOff)) {
      const metadata = yield* inventory.metadataOf(use.device);
      const hasStatus = metadata?.actions.includes('status') === true;
      if (!hasStatus && !(hasAction(metadata, 'monitor') && configuration().monitorIntervalMs > 0)) continue;
      const result = yield { use, nodeName, action: hasStatus ? 'status' : 'monitor', isUrgent: true };
      if (hasStatus && !isAnswer(result)) return result.text;
    }
    return undefined;
  }

  /** Waits until an agent with this delay would act within the slot. */
  private *awaitSlot([fromMs, toMs]: Slot, delayMs: number): AgentWork<void> {
    const { periodMs } = this;
    const sinceMs = this.dependencies.clock.now() - this.startedAt! + delayMs - fromMs;
    const phaseMs = ((sinceMs % periodMs) + periodMs) % periodMs;
    if (phaseMs > toMs - fromMs) yield* wait(periodMs - phaseMs);
  }
}

function* wait(waitMs: number): AgentWork<void> {
  if (waitMs > 0) yield { waitMs: Math.ceil(waitMs) };
}
