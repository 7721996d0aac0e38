import { rename, writeFile } from 'node:fs/promises';
import { messageOf } from 'chorale/sdk/cli';
import type { CommandIo } from 'chorale/sdk/cli';
import type { Logger } from 'chorale/sdk/engine';
import { statusText } from '../index.js';
import type { Report } from '../index.js';

const STANDARD_OUTPUT = '-';

/** The status file, replaced atomically after each cycle. */
export class StatusFile {
  private isWriting = false;

  constructor(
    private readonly path: string | undefined,
    private readonly io: Pick<CommandIo, 'write'>,
    private readonly log: Logger,
  ) {}

  write(report: Report): void {
    if (this.path === STANDARD_OUTPUT) this.io.write(statusText(report));
    else if (this.path !== undefined && !this.isWriting) void this.replace(this.path, statusText(report));
  }

  private async replace(path: string, text: string): Promise<void> {
    this.isWriting = true;
    try {
      await writeFile(`${path}.new`, text);
      await rename(`${path}.new`, path);
    } catch (error) {
      this.log.log('warning', `the status file cannot be written: ${messageOf(error)}`);
    } finally {
      this.isWriting = false;
    }
  }
}
