import { rename, writeFile } from 'node:fs/promises';
import { statusText } from 'chorale/cman/qdisk';
import type { Report } from 'chorale/cman/qdisk';
import { messageOf } from '../../../base/errors.js';
import type { Logger } from '../../../base/logger.js';
import type { CommandIo } from '../command-io.js';

const STANDARD_OUTPUT = '-';

/** The file that says how things are after the last look. Whoever reads it finds it whole. */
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
