/** A computation that takes too long for the ring's event loop. */
export interface WorkerTask<Input, Output> {
  /** The `import.meta.url` of the module whose default export is this task. */
  readonly module: string;
  /** Must depend on its input alone: a replay calls it again. Input and output are copied with `structuredClone`. */
  run(input: Input): Output;
}

/** `failure`: the task has thrown, or its thread could not run. */
export type WorkerResult<Output> = { readonly output: Output } | { readonly failure: string };

/** The capability `workers`: runs tasks on another thread, one after the other. */
export interface Workers {
  /** `done` is called later, unless the engine has stopped by then. */
  run<Input, Output>(task: WorkerTask<Input, Output>, input: Input, done: (result: WorkerResult<Output>) => void): void;
}

/** Runs a task on the caller's thread, as simulations and replays do. */
export function runTask<Input, Output>(task: WorkerTask<Input, Output>, input: Input): WorkerResult<Output> {
  try {
    return { output: task.run(input) };
  } catch (error) {
    return { failure: String(error) };
  }
}
