import type { PastChange } from '../protocol/change-history.js';
import type { CommandContext } from './command-io.js';
import type { JsonOption } from './options.js';

export interface ReversalOptions extends JsonOption {
  readonly allowDown?: true;
  readonly force?: true;
  readonly dryRun?: true;
}

/** @internal Something that `chorale config history`, `undo` and `redo` cover. A bundled plugin's command has it as `changes`. */
export interface ChangeSource {
  /** The entries, the oldest first. With a `doubt`, there may be later ones. */
  list(
    context: CommandContext,
  ): Promise<{ readonly changes: readonly PastChange[]; readonly doubt?: string | undefined }>;
  /** Reverses an entry, and prints the result. Rejects if that is no longer possible, or needs `--force`. */
  reverse(change: PastChange, options: ReversalOptions, context: CommandContext): Promise<void>;
}
