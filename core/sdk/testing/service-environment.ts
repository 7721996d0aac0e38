/* eslint-disable @typescript-eslint/no-explicit-any -- a test without type annotations must compile */
import type { Clock } from '../../base/clock.js';
import { HeapPool } from '../../features/coordination/budget/heap-pool.js';
import { SERVICE_ENVIRONMENT } from '../../features/coordination/defined/environment.js';
import { own } from '../../features/coordination/protocol/defined.js';
import type { Effect, EffectContext } from '../../features/coordination/protocol/effect.js';
import { provide, type Capabilities } from '../../host/contract/capabilities.js';

export interface SimulatedEffectContext extends EffectContext {
  /** The node that runs the effect. */
  readonly nodeId: number;
  /** Waits in virtual time. It rejects when `signal` aborts, and never ends if the node crashes. */
  readonly sleep: (ms: number) => Promise<void>;
}

/** Takes the place of an effect's `run`. */
export type SimulatedEffect = (context: SimulatedEffectContext, ...args: any[]) => unknown;

/** The world outside of simulated services. */
export interface ServiceEnvironmentOptions {
  /** By service and effect: the replacements. With this option, an effect that has none ends the run. */
  readonly effects?: Readonly<Record<string, Readonly<Record<string, SimulatedEffect>>>> | undefined;
  /** By service: its settings on all nodes. */
  readonly settings?: Readonly<Record<string, Readonly<Record<string, string>>>> | undefined;
}

/** @internal */
export class SimulatedEnvironment {
  constructor(
    private readonly options: ServiceEnvironmentOptions,
    private readonly report: (problem: string) => void,
  ) {
    for (const option of ['effects', 'settings'] as const) {
      const [flat] = Object.entries(options[option] ?? {}).find(([, table]) => typeof table !== 'object') ?? [];
      if (flat !== undefined) throw new TypeError(`give "${option}" by service, as in { orders: { ${flat}: ... } }`);
    }
  }

  capabilitiesOf(nodeId: number): Capabilities {
    const heap = new HeapPool();
    return provide(SERVICE_ENVIRONMENT, (user) => ({
      settings: () => own(this.options.settings, user.service),
      shareHeap: (engine) => heap.join(engine, user),
      wrapEffects: (clock) => (name, run) =>
        this.options.effects === undefined ? run : this.replacement(user.service, name, nodeId, clock),
    }));
  }

  /** A misspelt name must not let a test call the real system. */
  private replacement(service: string, name: string, nodeId: number, clock: Clock): Effect['run'] {
    const run = own(own(this.options.effects, service), name);
    if (run === undefined) this.report(`the option "effects" lacks { ${service}: { ${name} } }: add a replacement`);
    return (context, ...args) =>
      run?.({ ...context, nodeId, sleep: (ms: number) => sleep(clock, ms, context.signal) }, ...args);
  }
}

function sleep(clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const abort = (): void => reject(signal.reason);
    signal.addEventListener('abort', abort);
    if (ms < Infinity) clock.timer(() => resolve(signal.removeEventListener('abort', abort))).start(ms);
  });
}
