interface Deadline {
  /** Of the engine's programs. */
  readonly mark: string;
  /** Undefined once it has passed. */
  timer: NodeJS.Timeout | undefined;
}

/** The times by which the programs of engines must have ended. See `Processes.killAt`. */
export class Deadlines {
  private readonly byRequest = new Map<number, Deadline>();

  constructor(private readonly expired: (mark: string) => void) {}

  /** Replaces the engine's earlier deadline. `atNs` is a time of `process.hrtime`, so a request that was delayed gains nothing. */
  set(id: number, mark: string, atNs: bigint): void {
    for (const [earlier, one] of this.byRequest) if (one.mark === mark) this.forget(earlier);
    const expire = (): void => {
      deadline.timer = undefined;
      this.expired(mark);
    };
    const leftMs = Math.ceil(Number(atNs - process.hrtime.bigint()) / 1e6);
    const deadline: Deadline = { mark, timer: setTimeout(expire, Math.max(0, leftMs)) };
    this.byRequest.set(id, deadline);
  }

  forget(id: number): void {
    clearTimeout(this.byRequest.get(id)?.timer);
    this.byRequest.delete(id);
  }

  /** A daemon that was paused may ask for a start that it had decided on before its deadline. */
  started(programMark: string | undefined): void {
    for (const { mark, timer } of this.byRequest.values())
      if (timer === undefined && programMark?.startsWith(mark)) this.expired(mark);
  }
}
