import { CopyChecks } from '../../../core/sdk/testing/copies/checks.js';
import { ASSERTION, mutationsIn, nameOf } from './mutation.js';

/** One run of a mutation's scenario. */
export interface WorkerTask {
  readonly list: string;
  readonly index: number;
  readonly seed: number;
  /** Whether the process must have loaded a mutated module. */
  readonly isMutated: boolean;
}

/** The result of a run: the broken properties in report order, and the first violation. */
export interface WorkerResult {
  readonly seed: number;
  readonly properties: readonly string[];
  readonly text: string;
}

process.on('message', (task: WorkerTask) => {
  void run(task).catch((error: unknown) => {
    process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`, () =>
      process.exit(1),
    );
  });
});

async function run({ list, index, seed, isMutated }: WorkerTask): Promise<void> {
  const mutation = (await mutationsIn(list))[index]!;
  // They would end the run before the mutation has broken its own property.
  CopyChecks.areAllMuted = mutation.differs !== true;
  const { violations } = await mutation.scenario(seed);
  if (isMutated && !('mutated' in globalThis)) {
    throw new Error(`${nameOf(mutation)}: its file is not part of the simulated node`);
  }
  const result: WorkerResult = {
    seed,
    properties: [
      ...new Set(violations.map(({ property, text }) => (text.includes('Invariant violated') ? ASSERTION : property))),
    ],
    text: violations[0]?.text ?? '',
  };
  process.send!(result);
}

process.on('disconnect', () => process.exit(0));
