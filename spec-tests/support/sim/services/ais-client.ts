import { SaError } from '../../../../core/client/protocol/ais/error.js';
import { SimulatedProgram } from '../../../../core/sdk/testing/program.js';
import type { ServiceLife, ServiceLog } from './service-load.js';

/** A client's pending call. */
export interface AisWaiting {
  readonly process: number;
  readonly who: string;
  readonly what: string;
  readonly at: number;
}

/** State shared by all AIS clients of a run. */
export class AisLog {
  readonly waiting = new Set<AisWaiting>();
  /** `stored`: the queue of each successfully sent message, by number. `got`: the messages that were received. */
  readonly stored = new Map<number, string>();
  readonly got = new Set<number>();
  /** The last number assigned to a sent message or event. */
  lastNumber = 0;
  publishedEvents = 0;

  constructor(readonly log: ServiceLog) {}
}

/**
 * A client of one AIS service in a node's process. It connects once the node accepts clients, and then performs one action at a time.
 * Any error other than those expected for a request is a violation.
 */
export abstract class AisClient<H> {
  pending = 0;
  protected handle: H | undefined;
  private connecting = false;
  protected readonly program: SimulatedProgram;

  constructor(
    readonly service: string,
    protected readonly life: ServiceLife,
    protected readonly shared: AisLog,
  ) {
    this.program = new SimulatedProgram(
      (name) => life.node.connect(name),
      life.clock,
      life.random.split(`program ${service}`),
    );
  }

  act(): void {
    if (this.life.node.state === 'left') return;
    if (this.handle !== undefined) this.next(this.handle);
    else if (!this.connecting) this.connect();
  }

  protected abstract initialize(): Promise<H>;
  /** Opens the resources that the client uses. */
  protected abstract begin(handle: H): void;
  protected abstract next(handle: H): void;
  /** For an error that any call may get. */
  protected isExpected?(error: Error): boolean;

  /** Tracks a call. `mayFail`: the expected errors, without SA_AIS_ERR_. */
  protected follow<T>(work: Promise<T>, what: string, mayFail: readonly string[], done?: (result: T) => void): void {
    const { process } = this.life;
    const { waiting, log } = this.shared;
    const entry = { process: process.index, who: this.name, what, at: log.now };
    this.pending++;
    waiting.add(entry);
    const settled = (): void => {
      this.pending--;
      waiting.delete(entry);
    };
    work.then(
      (result) => {
        settled();
        log.saw(process.index, `${this.service} ${what}`);
        done?.(result);
      },
      (error: unknown) => {
        settled();
        const name = error instanceof SaError ? error.spec.replace('SA_AIS_ERR_', '') : String(error);
        log.saw(process.index, `${this.service} ${what} ${name}`);
        if (mayFail.includes(name) || !log.isAlive(process.index) || this.life.node.state === 'left') return;
        if (this.isExpected?.(error as Error) === true) return;
        this.problem(`cannot ${what}: ${(error as Error).message}`);
      },
    );
  }

  protected saw(text: string): void {
    this.shared.log.saw(this.life.process.index, `${this.service} ${text}`);
  }

  protected problem(text: string): void {
    this.shared.log.problem('ais: clients are served', `${this.name} ${text}`);
  }

  protected get name(): string {
    return `the ${this.service} client of node ${this.life.process.nodeId}`;
  }

  private connect(): void {
    this.connecting = true;
    this.pending++;
    this.initialize().then(
      (handle) => {
        this.pending--;
        this.connecting = false;
        this.handle = handle;
        this.begin(handle);
      },
      () => {
        // The node accepts no clients yet; the next `act` retries.
        this.pending--;
        this.connecting = false;
      },
    );
  }
}
