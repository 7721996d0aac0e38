import type { Clock, Timer } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import type { RecordDisk, RecordRequest, RecordResult } from '../../base/record-disk.js';

const TIMEOUT_MS = 5000;
const RETRY_MS = 2000;

export interface StartRecordsOptions<Definition> {
  /** The capability `recordDisk`. */
  readonly disk: RecordDisk;
  readonly clock: Clock;
  readonly log: Logger;
  /** A stored value that fails this check is an unreadable record. */
  isValid?(value: Definition): boolean;
  /** `isLoaded`, `failure` or `isIdle` may have changed. */
  changed(): void;
}

/**
 * The resources that an engine has started since the machine booted, each with the definition that started it. Save a record before
 * the start, and remove it after a stop with that definition has succeeded. A definition is plain data, and may hold passwords.
 */
export class StartRecords<Definition> {
  /** Until then, any resource may have a record. */
  isLoaded = false;
  /** The reason why records cannot be read or written. The node must take no work meanwhile. It ends when the disk works again. */
  failure: string | undefined;
  /** The names of the resources that ended with an earlier boot. Only the first engine of a boot learns them. */
  expired: readonly string[] = [];
  private readonly records = new Map<string, { readonly definition?: Definition; readonly error?: string }>();
  /** The names whose last write has failed. */
  private readonly unwritten = new Set<string>();
  private readonly retry: Timer;
  /** The requests that have neither completed nor timed out, and those that have not completed. */
  private awaited = 0;
  private submitted = 0;

  constructor(private readonly options: StartRecordsOptions<Definition>) {
    this.retry = options.clock.timer(() => this.recover());
  }

  /** Also those of unreadable records. */
  get names(): string[] {
    return [...this.records.keys()];
  }

  /** No write is under way. An engine that stops should wait for that. */
  get isIdle(): boolean {
    return this.awaited === 0;
  }

  /** The resource may run. */
  has(name: string): boolean {
    return this.records.has(name);
  }

  /** Undefined also for an unreadable record. */
  get(name: string): Definition | undefined {
    return this.records.get(name)?.definition;
  }

  /** The reason why the record is unreadable. The resource may run, with an unknown definition. */
  errorOf(name: string): string | undefined {
    return this.records.get(name)?.error;
  }

  /** Call it once, when the engine starts. It is repeated until it succeeds. */
  load(): void {
    this.submit({ op: 'load' }, ({ error, records = [], expired = [] }) => {
      if (error !== undefined) return;
      for (const { name, value, error: unreadable } of records) {
        if (unreadable === undefined && this.isValid(value)) this.records.set(name, { definition: value });
        else this.records.set(name, { error: unreadable ?? `the start record of ${name} has an unknown format` });
      }
      this.isLoaded = true;
      this.expired = expired;
      this.recover();
    });
  }

  /** `done` is called in a later turn. After an error the resource must not start, and its record stays until it is removed. */
  save(name: string, definition: Definition, done?: (error?: string) => void): void {
    if (!this.isLoaded) {
      const error = this.failure ?? 'the start records have not been read yet';
      return this.options.clock.timer(() => done?.(error)).start(0);
    }
    this.records.set(name, { definition });
    this.write(name, done);
  }

  /** Ends the record of something that has stopped. */
  remove(name: string): void {
    if (this.records.delete(name)) this.write(name);
  }

  private isValid(value: unknown): value is Definition {
    try {
      return this.options.isValid?.(value as Definition) ?? true;
    } catch {
      return false;
    }
  }

  private write(name: string, done?: (error?: string) => void): void {
    this.unwritten.delete(name);
    const json = this.has(name) ? JSON.stringify(this.get(name)) : undefined;
    this.submit({ op: 'write', name, json }, ({ error }) => {
      if (error !== undefined) this.unwritten.add(name);
      done?.(error === undefined ? undefined : this.failure);
    });
  }

  private recover(): void {
    // More requests to a disk that hangs would only pile up.
    if (this.submitted > 0) return this.retry.start(RETRY_MS);
    if (!this.isLoaded) return this.load();
    let left = this.unwritten.size + 1;
    const ended = (error?: string): void => {
      if (error !== undefined || --left > 0 || this.failure === undefined || this.unwritten.size > 0) return;
      this.failure = undefined;
      this.options.log.log('notice', 'The start records can be written again');
    };
    for (const name of [...this.unwritten]) this.write(name, ended);
    this.submit({ op: 'check' }, ({ error }) => ended(error));
  }

  private submit(request: RecordRequest, done: (result: RecordResult) => void): void {
    const { disk, clock } = this.options;
    let isOver = false;
    const end = (result: RecordResult): void => {
      if (isOver) return;
      isOver = true;
      timeout.stop();
      this.awaited--;
      if (result.error !== undefined) this.fail(request.op === 'load' ? 'read' : 'written', result.error);
      done(result);
      this.options.changed();
    };
    const timeout = clock.timer(() => end({ error: `the disk has not answered for ${TIMEOUT_MS / 1000} s` }));
    timeout.start(TIMEOUT_MS);
    this.awaited++;
    this.submitted++;
    disk.submit(request, (result) => {
      this.submitted--;
      end(result);
    });
  }

  private fail(participle: string, cause: string): void {
    if (!this.retry.running) this.retry.start(RETRY_MS);
    if (this.failure !== undefined) return;
    this.failure = `the start records cannot be ${participle} (${cause}): free, mount or repair the disk of system.state_dir`;
    this.options.log.log('error', `This node starts no resource, because ${this.failure}`);
  }
}
