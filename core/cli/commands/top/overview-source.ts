import { messageOf } from '../../../base/errors.js';
import { ControlClient } from '../../../client/control-client.js';
import type { Overview } from '../../../protocol/overview.js';
import { CommandError, explained, socketOf } from '../../../command/context.js';
import type { DaemonChoice } from '../../../command/context.js';

/** Fetches overviews over one connection, and reconnects after a failure. */
export class OverviewSource {
  private control: ControlClient | undefined;

  constructor(private readonly choice: DaemonChoice) {}

  /** Rejects with a CommandError. */
  async next(): Promise<Overview> {
    const connected = this.control !== undefined;
    try {
      this.control ??= await ControlClient.connect({ path: socketOf(this.choice) });
      return await this.control.overview();
    } catch (error) {
      this.close();
      throw explained(error, this.choice, connected);
    }
  }

  close(): void {
    this.control?.close();
    this.control = undefined;
  }
}

/** The first sentence of the error. */
export function problemOf(error: unknown): string {
  if (error instanceof CommandError) return error.message.split('. ')[0]!;
  return messageOf(error);
}
