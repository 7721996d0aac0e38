// The thread or process that runs a defined service's code.
import { AsyncLocalStorage } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';
import { format } from 'node:util';
import { attempt, messageOf } from '../../../../base/errors.js';
import { defaultExport } from '../../../../host/loading/import-plugin.js';
import { NodeEntropy } from '../../../../platform/node-entropy.js';
import { DEFINITION } from '../../../../client/protocol/sessions.js';
import { EffectHost } from '../../defined/effects/host.js';
import { HandlerLog } from '../../defined/handler-log.js';
import { Interpreter, type InterpreterHost } from '../../defined/interpreter.js';
import { outlineOf } from '../../defined/outline.js';
import { ONLY_DEFINITION } from '../../defined/plugin.js';
import { hideSecrets } from '../../defined/settings.js';
import { NO_TASK, type Definition } from '../../defined/thread.js';
import type { EffectContext } from '../../protocol/effect.js';
import { EFFECT_PREFIX } from '../../protocol/timer-call.js';
import { Field, IDLE_STEP_MS, Phase, exited, postBytes, type FromThread, type ImportResult } from './messages.js';
import { connectToParent } from './parent.js';
import { importPinned } from './pinned-import.js';
import { splitJob } from './shared-thread.js';

/** Stray errors and warnings: this many at once, and then one for each idle step. */
const MAX_REPORTS = 10;
const MAX_STACK_LENGTH = 4096;
const CONSOLE = { debug: 'debug', log: 'info', info: 'info', warn: 'warning', error: 'error' } as const;

const { module, port, progress, stepped, logsConsole } = connectToParent();
/** The handler that has started the running code. */
const origin = new AsyncLocalStorage<string>();
/** The run of an effect that has started the running code. */
const effectRun = new AsyncLocalStorage<EffectContext>();
/** Each line leaves at once, so that it arrives even if the handler then hangs. */
const log = new HandlerLog(
  () => performance.now(),
  (line) => port.postMessage(line),
);
let reports = 0;

function step(phase: number, task = NO_TASK): void {
  Atomics.add(progress, Field.STEP, 1);
  Atomics.store(progress, Field.PHASE, phase);
  Atomics.store(progress, Field.TASK, task);
  stepped();
}

function report(message: FromThread): void {
  if (reports >= MAX_REPORTS) return;
  reports++;
  port.postMessage(message);
}

function onStrayError(error: unknown): void {
  const stack = attempt(() => String(Object(error).stack ?? messageOf(error))) ?? 'a value that cannot be read';
  report({
    kind: 'stray',
    origin: origin.getStore() ?? '',
    stack: hideSecrets(stack, log.settings).slice(0, MAX_STACK_LENGTH),
  });
}

/** An exit would end the other runs in the middle of their work, so the engine ends the thread after them. */
function postponeExits(effects: EffectHost): void {
  const exit = process.exit.bind(process);
  process.exit = (code) => {
    const context = effectRun.getStore();
    if (context === undefined) return exit(code);
    effects.exited(context, exited(code ?? 0));
    throw new Error(`an effect ${exited(code ?? 0)}`);
  };
  syncBuiltinESMExports();
}

function serve(code: Definition): void {
  const effects = new EffectHost(
    code,
    log,
    (event) => port.postMessage(event),
    (name, run) =>
      (...args) =>
        effectRun.run(args[0], () => origin.run(EFFECT_PREFIX + name, run, ...args)),
  );
  if (code.effects !== undefined) postponeExits(effects);
  const interpreters: Interpreter[] = [];
  const host: InterpreterHost = {
    received(job, settings) {
      log.settings = settings;
      effects.take(job);
    },
    entropy: new NodeEntropy(),
    now: () => performance.now(),
    warn: (text) => report({ kind: 'warning', text }),
    logOf: (handler) => log.of(handler),
    enter(task, { kind, invocation }, run) {
      step(kind === 'migrate' ? Phase.MIGRATING : Phase.SERVING, task);
      return origin.run(invocation.name, run);
    },
  };
  port.on('message', (job: ArrayBuffer) => {
    try {
      step(Phase.SERVING);
      const [sender, bytes] = splitJob(new Uint8Array(job));
      const outcome = (interpreters[sender] ??= new Interpreter(code, host)).run(bytes);
      step(Phase.SERVING);
      postBytes(port, outcome);
    } catch (error) {
      // The copy of the keys cannot be trusted now, so this error has to end the thread.
      process.removeAllListeners('uncaughtException');
      throw error;
    }
  });
  step(Phase.SERVING);
}

async function load(): Promise<ImportResult> {
  const imported = await importPinned(module, () => step(Phase.IMPORTING));
  const plugin = Object(defaultExport(imported.namespace));
  if (!Object.hasOwn(plugin, ONLY_DEFINITION)) return { kind: 'other' };
  serve(plugin[DEFINITION]);
  return { kind: 'imported', outline: outlineOf(plugin[DEFINITION]), sources: imported.sources, hash: imported.hash };
}

function failureOf(error: unknown): ImportResult {
  const { name, stack, code } = Object(error);
  return { kind: 'threw', name: String(name), message: messageOf(error), stack: String(stack), code: String(code) };
}

if (logsConsole) {
  for (const [method, severity] of Object.entries(CONSOLE))
    console[method as 'log'] = (...values) => log.write(severity, origin.getStore() ?? '', () => format(...values));
}
process.on('uncaughtException', onStrayError).on('unhandledRejection', onStrayError);
setInterval(() => {
  reports = Math.max(0, reports - 1);
  if (progress[Field.PHASE] === Phase.SERVING && progress[Field.TASK] === NO_TASK) step(Phase.SERVING);
}, IDLE_STEP_MS);
void load()
  .catch(failureOf)
  .then((result) => port.postMessage(result));
