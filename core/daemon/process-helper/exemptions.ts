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

  constructor(private readonly killAllBut: (marks: readonly string[], prefix: string) => void) {}

  add(id: number, exemption: Exemption): void {
    this.byRequest.set(id, exemption);
  }

  forget(id: number): void {
    clearTimeout(this.byRequest.get(id)?.timer);
    this.byRequest.delete(id);
  }

  /** `prefix`: the lease is that of the engine with this mark, and not that of the ring. */
  leaseExpired(prefix = ''): void {
    const all = [...this.byRequest.values()].filter(({ marks }) => marks.some((mark) => mark.startsWith(prefix)));
    this.killAllBut(
      all.flatMap(({ marks }) => marks),
      prefix,
    );
    for (const one of all) {
      one.timer ??= setTimeout(() => this.killAllBut([], prefix), one.limitMs);
      one.expired();
    }
  }
}
