interface Exemption {
  readonly marks: readonly string[];
  readonly limitMs: number;
  /** Tells the daemon, which shows that it runs by replacing the exemption. */
  readonly expired: () => void;
  timer?: NodeJS.Timeout;
}

/** The programs that an expired lease leaves to their engine, unless the daemon hangs. See `Processes.exemptFromLease`. */
export class Exemptions {
  private readonly byRequest = new Map<number, Exemption>();

  constructor(private readonly killAllBut: (marks: readonly string[]) => void) {}

  add(id: number, exemption: Exemption): void {
    this.byRequest.set(id, exemption);
  }

  forget(id: number): void {
    clearTimeout(this.byRequest.get(id)?.timer);
    this.byRequest.delete(id);
  }

  leaseExpired(): void {
    const all = [...this.byRequest.values()];
    this.killAllBut(all.flatMap(({ marks }) => marks));
    for (const one of all) {
      one.timer ??= setTimeout(() => this.killAllBut([]), one.limitMs);
      one.expired();
    }
  }
}
