import type { LineDestination } from '../../platform/native-calls.js';

/** The destination of formatted lines: a file, standard error or syslog. */
export interface Sink {
  /** Writes lines, in order, each with its newline. Settles when they are out of this process; rejects if they are lost. */
  write(lines: readonly string[]): Promise<void>;
  /** The way to this sink for a thread that cannot wait for the event loop. `prefix` begins each of its lines. */
  destination?(prefix: string): LineDestination;
  /** Reopens the file by name. Only a file has it. */
  reopen?(): Promise<void>;
  close?(): Promise<void>;
}
