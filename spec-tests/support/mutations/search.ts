import { fork, type ChildProcess } from 'node:child_process';
import { getPriority, setPriority } from 'node:os';
import { fileURLToPath } from 'node:url';
import { range } from '../effort.js';
import { limitCpu } from '../sim/command/cpu-limit.js';
import { HEAP_OPTIONS, programFile } from '../../support/program-file.js';
import { ASSERTION, nameOf, type ListedMutation } from './mutation.js';
import { Overlay } from './overlay.js';
import { patchModule } from './patch.js';
import type { WorkerResult, WorkerTask } from './worker.js';

/** The result of the search for one mutation. */
export interface Verdict {
  readonly mutation: ListedMutation;
  /** The run that caught it; undefined if it survived. */
  readonly caught: WorkerResult | undefined;
  /** How many seeds were run. */
  readonly runs: number;
}

export interface SearchOptions {
  /** The maximum number of seeds per mutation. */
  readonly most: number;
  /** The first seed. Without it, the mutation's own is tried, and then those from 1 on. */
  readonly from?: number | undefined;
  /** The number of parallel processes. */
  readonly lanes?: number;
  /** Shares the unmutated runs between searches. The caller stops it. */
  readonly control?: Control;
  readonly onVerdict?: (verdict: Verdict) => void;
}

/** A run takes a second of CPU time; one that takes this long has hung. */
const MAX_RUN_SECONDS = 60;
/** The property that a hung run breaks, whatever its mutation is expected to break. */
const ENDS = 'a run ends';

/** A process that runs seeds with at most one mutated module. It is replaced if a run hangs. */
class Worker {
  private child: ChildProcess | undefined;
  private turn: Promise<unknown> = Promise.resolve();

  constructor(private readonly overlay: Overlay | undefined) {}

  /** Runs a seed. Concurrent calls are queued. */
  run(task: WorkerTask): Promise<WorkerResult> {
    const result = this.turn.then(() => this.ask(task));
    this.turn = result;
    return result;
  }

  stop(): void {
    this.child?.removeAllListeners();
    this.child?.kill('SIGKILL');
    this.child = undefined;
  }

  private start(): ChildProcess {
    const program = programFile(fileURLToPath(new URL('./worker.ts', import.meta.url)));
    const command = this.overlay?.argumentsFor(program) ?? program;
    const child = fork(command.pop()!, { execArgv: [...HEAP_OPTIONS, ...command] });
    // The search shares its CPUs with other work.
    setPriority(child.pid!, Math.max(10, getPriority()));
    return child;
  }

  private ask(task: WorkerTask): Promise<WorkerResult> {
    const child = (this.child ??= this.start());
    return new Promise((resolve, reject) => {
      const done = (): void => {
        endWatch();
        child.removeAllListeners();
      };
      const hangs = (text: string): void => {
        done();
        this.stop();
        resolve({ seed: task.seed, properties: [ENDS], text });
      };
      const endWatch = limitCpu(child.pid!, MAX_RUN_SECONDS, hangs);
      child.once('message', (result) => {
        done();
        resolve(result as WorkerResult);
      });
      child.once('close', (code, signal) => {
        // An endless loop that takes memory ends with the engine's abort.
        if (signal !== null) return hangs(`the process that ran it ended with ${signal}`);
        done();
        reject(new Error(`a process of the mutation search ended with ${String(code)}; its error is above`));
      });
      child.send(task);
    });
  }
}

/** Runs of the unmutated engine: a seed that also fails there proves nothing about the mutation. */
export class Control {
  private readonly worker = new Worker(undefined);
  private readonly known = new Map<ListedMutation['scenario'], Map<number, Promise<WorkerResult>>>();

  /** The properties that the seed breaks without any mutation. */
  async broken(mutation: ListedMutation, seed: number): Promise<readonly string[]> {
    const { list, index, scenario } = mutation;
    const results = this.known.get(scenario) ?? new Map<number, Promise<WorkerResult>>();
    this.known.set(scenario, results);
    let result = results.get(seed);
    if (result === undefined) results.set(seed, (result = this.worker.run({ list, index, seed, isMutated: false })));
    const { properties, text } = await result;
    if (properties.length > 0)
      console.error(`${nameOf(mutation)}: seed ${seed} fails without the mutation too: ${text}`);
    return properties;
  }

  stop(): void {
    this.worker.stop();
  }
}

/** Looks for a failing seed for each mutation, and returns a verdict on each, in their order. */
export async function searchAll(mutations: readonly ListedMutation[], options: SearchOptions): Promise<Verdict[]> {
  const control = options.control ?? new Control();
  const verdicts: Verdict[] = [];
  let next = 0;
  const lane = async (): Promise<void> => {
    for (let i = next++; i < mutations.length; i = next++) {
      const verdict = await search(mutations[i]!, control, options);
      verdicts[i] = verdict;
      options.onVerdict?.(verdict);
    }
  };
  try {
    await Promise.all(Array.from({ length: options.lanes ?? 2 }, lane));
  } finally {
    if (control !== options.control) control.stop();
  }
  return verdicts;
}

async function search(mutation: ListedMutation, control: Control, options: SearchOptions): Promise<Verdict> {
  const overlay = new Overlay(patchModule(mutation));
  const worker = new Worker(overlay);
  let runs = 0;
  try {
    for (const seed of seedsFor(mutation, options)) {
      runs++;
      const result = await worker.run({ list: mutation.list, index: mutation.index, seed, isMutated: true });
      // JSON that cannot be parsed is a mutation's effect, and no mistake in its code.
      if (/ReferenceError|TypeError|SyntaxError(?!.* JSON)/.test(result.text)) {
        console.error(`${nameOf(mutation)}: it is no valid program, and counts as a survivor: ${result.text}`);
        break;
      }
      const found = result.properties.find(
        (property) =>
          property === ENDS ||
          property === ASSERTION ||
          [mutation.property].flat().some((start) => property.startsWith(start)),
      );
      if (found === undefined || (await control.broken(mutation, seed)).length > 0) continue;
      const caught = { ...result, properties: [found, ...result.properties.filter((property) => property !== found)] };
      return { mutation, caught, runs };
    }
    return { mutation, caught: undefined, runs };
  } finally {
    worker.stop();
    overlay.remove();
  }
}

/** The seeds to try for a mutation, in order. */
function* seedsFor({ seed: own }: ListedMutation, { from, most }: SearchOptions): Generator<number> {
  if (from === undefined) yield own;
  for (const seed of range(from ?? 1, most)) if (from !== undefined || seed !== own) yield seed;
}
