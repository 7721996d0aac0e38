import { attempt, messageOf } from '../../../base/errors.js';
import { encodeOptional, own } from '../../protocol/defined.js';
import { Invocation } from '../../protocol/defined.proto.js';
import type { Effect, EffectContext } from '../../protocol/effect.js';
import { EFFECT_PREFIX, callOf } from '../../protocol/timer-call.js';
import { HandlerLog } from '../handler-log.js';
import { Job } from '../jobs.proto.js';
import type { EffectEnd, EffectStart } from '../jobs.proto.js';
import { hideSecrets, parseSettings } from '../settings.js';
import type { Definition, Thread, ThreadListener } from '../thread.js';
import { storableError } from '../timers.js';

/** Returns the function that is called for an effect's `run`. */
export type WrapEffect = (name: string, run: Effect['run']) => Effect['run'];

/** The thread's side of effects: it starts and aborts them as jobs say, and reports their ends. */
export class EffectHost {
  private readonly running = new Map<number, AbortController>();

  constructor(
    private readonly code: Definition,
    private readonly log: HandlerLog,
    private readonly emit: ThreadListener,
    private readonly wrap: WrapEffect = (_name, run) => run,
  ) {}

  take({ effects, settings }: Job): void {
    if (effects === undefined) return;
    // The job is answered first, so that the timeouts also count for code that blocks.
    void Promise.resolve().then(() => {
      for (const { run, isTimeout } of effects.aborts) this.abort(run, isTimeout);
      const parsed = parseSettings(settings!);
      for (const start of effects.starts) void this.start(start, parsed);
    });
  }

  close(): void {
    void Promise.resolve().then(() => this.running.forEach((_, run) => this.abort(run, false)));
  }

  private abort(run: number, isTimeout: boolean): void {
    const controller = this.running.get(run);
    this.running.delete(run);
    controller?.abort(isTimeout ? new DOMException('the effect has timed out', 'TimeoutError') : undefined);
  }

  private async start({ run, key, timer: encoded }: EffectStart, settings: EffectContext['settings']): Promise<void> {
    const timer = Invocation.view(encoded);
    const { handler: name, args, effectId } = callOf(timer);
    const controller = new AbortController();
    this.running.set(run, controller);
    const [{ signal }, log] = [controller, this.log.of(timer.name)];
    const context = { id: effectId!, key, attempt: (timer.attempts ?? 0) + 1, signal, settings, log };
    const end = await this.call(name, context, args).catch((thrown: unknown) => {
      const text = attempt(() => textOf(thrown)) ?? 'a value that cannot be read';
      return { error: storableError(hideSecrets(text, settings)) };
    });
    if (this.running.delete(run)) this.emit({ kind: 'effect-ended', run, ...end });
  }

  private async call(name: string, context: EffectContext, args: unknown[]): Promise<EffectEnd> {
    const given = own(this.code.effects, name);
    const path = `${this.code.name}.${EFFECT_PREFIX}${name}`;
    if (given === undefined) return { error: `there is no handler ${path}` };
    const effect: Effect = typeof given === 'function' ? { run: given } : given;
    const result: unknown = await this.wrap(name, effect.run.bind(effect))(context, ...args);
    // A copy, because a message to another thread would include the pool of which the bytes are a part.
    return effect.done ? { result: new Uint8Array(encodeOptional(result, `the result of ${path}`)) } : {};
  }
}

/** With the cause, since `fetch` says only "fetch failed". */
function textOf(thrown: unknown): string {
  if (!(thrown instanceof Error)) return messageOf(thrown);
  const { name, message, cause } = thrown;
  return `${name}: ${message}${cause === undefined ? '' : ` (${messageOf(cause) || Object(cause).code})`}`;
}

/** Runs effects on the node's own thread. The events come from promises, outside of the engine's turns. */
export function inlineEffects(code: Definition, now: () => number, emit: ThreadListener, wrap?: WrapEffect): Thread {
  const log = new HandlerLog(now, emit);
  const host = new EffectHost(code, log, emit, wrap);
  return {
    send(encoded) {
      const job = Job.decode(encoded);
      log.settings = parseSettings(job.settings!);
      void Promise.resolve().then(() => emit({ kind: 'done', outcome: new Uint8Array(0) }));
      host.take(job);
    },
    close: () => host.close(),
  };
}
