import type { Timer } from 'chorale/sdk/engine';
import { restorePower } from './agents/power-cycle.js';
import type { PowerCycle } from './agents/power-cycle.js';
import type { AgentWork } from './agents/agents.js';
import type { ConfiguredNode } from './configuration/types.js';
import type { Dependencies } from './dependencies.js';
import type { Domain } from './domain.js';

const RETRY_MS = 10_000;
/** Much later, a person may be working on the machine. */
const RETRY_FOR_MS = 600_000;

interface Victim {
  readonly name: string;
  readonly cycles: readonly PowerCycle[];
  readonly failedAt: number;
  readonly retriesUntil: number;
  nextAt: number;
  /** Kills the running agent. */
  cancel?: (() => void) | undefined;
}

/** Switches on the machines whose power cycle has failed halfway, and is not repeated. That needs no quorum, and may restore it. */
export class PowerRestorer {
  /** By node id. */
  private readonly victims = new Map<number, Victim>();
  private readonly timer: Timer;
  private isStopping = false;

  constructor(private readonly dependencies: Dependencies) {
    this.timer = dependencies.clock.timer(dependencies.changed);
  }

  /** The machines that may be off. */
  get names(): string[] {
    return [...this.victims.values()].map(({ name }) => name);
  }

  add({ nodeId, name }: ConfiguredNode, cycles: readonly PowerCycle[], retryForMs = RETRY_FOR_MS): void {
    const now = this.dependencies.clock.now();
    this.forget(nodeId);
    this.victims.set(nodeId, { name, cycles, failedAt: now, retriesUntil: now + retryForMs, nextAt: now });
  }

  forget(nodeId: number): void {
    this.victims.get(nodeId)?.cancel?.();
    this.victims.delete(nodeId);
  }

  /** Each machine gets one last try. */
  stop(): void {
    this.isStopping = true;
  }

  update({ members, state }: Domain): void {
    const { clock, quorum, contact } = this.dependencies;
    const now = clock.now();
    let nextAt = Infinity;
    for (const [nodeId, victim] of this.victims) {
      const isRunning = members.includes(nodeId) && now > victim.failedAt + 2 * contact.timeoutMs;
      // The next attempt ends with the machine on, and would cut its power once more if it were on already.
      const isRepeated = quorum.quorate && state.stateOf(nodeId) === 'victim' && !this.isStopping;
      if (isRunning || now > victim.failedAt + 2 * RETRY_FOR_MS) this.forget(nodeId);
      else if (isRepeated) victim.cancel = void victim.cancel?.();
      else if (now < victim.nextAt && !this.isStopping) nextAt = Math.min(nextAt, victim.nextAt);
      else victim.cancel ??= this.restore(nodeId, victim);
    }
    if (nextAt < Infinity) this.timer.start(Math.ceil(nextAt - now));
  }

  private restore(nodeId: number, victim: Victim): () => void {
    const { agents, clock, log, changed } = this.dependencies;
    return agents.run(this.switchOn(victim), (error) => {
      victim.cancel = undefined;
      victim.nextAt = clock.now() + RETRY_MS;
      const isLast = this.isStopping || victim.nextAt > victim.retriesUntil;
      if (error === undefined || isLast) this.victims.delete(nodeId);
      if (error !== undefined && isLast)
        log.log('warning', `${victim.name} may have stayed off after its fencing: ${error}. Check its power`);
      changed();
    });
  }

  private *switchOn({ name, cycles }: Victim): AgentWork<string | undefined> {
    // Work that needs no agent would otherwise end within `update`.
    yield { waitMs: 0 };
    let error: string | undefined;
    // A stop must not wait behind a monitor that hangs. At other times, the fencing of another node comes first.
    for (const cycle of cycles)
      error = (yield* restorePower(cycle, name, this.dependencies.inventory, this.isStopping)) ?? error;
    return error;
  }
}
