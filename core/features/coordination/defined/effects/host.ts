import { attempt, messageOf } from '../../../../base/errors.js';
import { NO_BYTES, own } from '../../protocol/defined.js';
import { Invocation } from '../../protocol/defined.proto.js';
import { isPermanent, type Effect, type EffectContext } from '../../protocol/effect.js';
import { EFFECT_PREFIX, callOf } from '../../protocol/timer-call.js';
import { encodeWithDates } from '../../protocol/values.js';
import { HandlerLog } from '../handler-log.js';
import { Job, type EffectEnd, type EffectStart } from '../jobs.proto.js';
import { hideSecrets, parseSettings } from '../settings.js';
import { NO_TASK, type Definition, type Thread, type ThreadListener } from '../thread.js';
import { storableError } from '../timers.js';
import { textOf } from './error-text.js';

/** Returns the function that is called for an effect's `run`. */
export type WrapEffect = (name: string, run: Effect['run']) => Effect['run'];

interface Run {
  readonly controller: AbortController;
  readonly context: EffectContext;
  exit?: string;
  missingSetting?: string;
}

/** The thread's side of effects: it starts and aborts them as jobs say, and reports their ends. */
export class EffectHost {
  private readonly running = new Map<number, Run>();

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

  /** The run with this context has asked to end the thread. */
  exited(context: EffectContext, cause: string): void {
    for (const [number, run] of this.running)
      if (run.context === context && !run.exit)
        this.emit({ kind: 'effect-exited', run: number, cause: (run.exit = cause) });
  }

  private abort(run: number, isTimeout: boolean): void {
    const reason = isTimeout ? new DOMException('the effect has timed out', 'TimeoutError') : undefined;
    this.running.get(run)?.controller.abort(reason);
  }

  private async start(start: EffectStart, settings: EffectContext['settings']): Promise<void> {
    const timer = Invocation.view(start.timer);
    const { handler: name, args, effectId } = callOf(timer);
    const controller = new AbortController();
    const context: EffectContext = {
      id: effectId!,
      key: start.key,
      attempt: (timer.attempts ?? 0) + 1,
      signal: controller.signal,
      settings: start.guardsSettings ? guardedSettings((setting) => (run.missingSetting ??= setting)) : settings,
      log: this.log.of(timer.name),
    };
    const run: Run = { controller, context };
    this.running.set(start.run, run);
    const end = await this.call(name, run, args).catch((thrown: unknown) => failureOf(thrown, run));
    const text = end.error;
    if (text !== undefined) end.error = storableError(hideSecrets(text, settings));
    this.running.delete(start.run);
    this.emit({ kind: 'effect-ended', run: start.run, ...end });
  }

  private async call(name: string, run: Run, args: unknown[]): Promise<EffectEnd> {
    const given = own(this.code.effects, name);
    const path = `${this.code.name}.${EFFECT_PREFIX}${name}`;
    if (given === undefined) return { error: `there is no handler ${path}` };
    const effect: Effect = typeof given === 'function' ? { run: given } : given;
    const result: unknown = await this.wrap(name, effect.run.bind(effect))(run.context, ...args);
    // A run that was interrupted may have caught that, and returned without its work.
    if (run.exit ?? run.missingSetting) return failureOf(run.exit, run);
    return { hasReturned: true, ...(effect.done && stored(result, path)) };
  }
}

function failureOf(thrown: unknown, { missingSetting }: Run): EffectEnd {
  if (missingSetting !== undefined) return { missingSetting };
  const end = attempt(() => ({ error: textOf(thrown), isFinal: isPermanent(thrown) }));
  return end ?? { error: 'a value that cannot be read' };
}

function stored(result: unknown, path: string): EffectEnd {
  try {
    // A copy, because a message to another thread would include the pool of which the bytes are a part.
    return { result: new Uint8Array(result === undefined ? NO_BYTES : encodeWithDates(result, 'its result')) };
  } catch (error) {
    return { error: `${path} has succeeded, but "done" gets undefined, because ${messageOf(error)}` };
  }
}

/** Empty settings that stop the run which reads one. */
function guardedSettings(missed: (name: string) => void): EffectContext['settings'] {
  const get = (empty: object, name: string | symbol): unknown => {
    if (typeof name === 'symbol' || name in empty || ['then', 'toJSON'].includes(name)) return Reflect.get(empty, name);
    missed(name);
    throw new Error(`the setting "${name}" is missing since the restore`);
  };
  return new Proxy({}, { get });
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
    // Nothing can stop code on the node's own thread, so its runs are only given up.
    kill: () => void Promise.resolve().then(() => emit({ kind: 'died', task: NO_TASK, cause: 'was given up' })),
    close: () => host.close(),
  };
}
