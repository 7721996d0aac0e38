import { setTimeout as sleep } from 'node:timers/promises';
import { INTERVAL_S, NAMES, type Name } from './applications.js';
import type { Cluster } from './cluster.js';

/** The interval of a check, the 4 s in which a hanging one times out, and time to report its result. */
export const CHECK_MS = (INTERVAL_S + 4 + 4) * 1000;
/** A client needs up to this long to notice that the service has returned. */
const CLIENT_MS = 3000;

/** Compares the status with what the clients get: an outage that is longer than a check needs a warning. */
export class Judge {
  private readonly unwarned: string[] = [];
  private readonly watching: Promise<void>;
  private isOver = false;

  /** `explains` tells whether a warning on the host `observer` counts for an application's outage. */
  constructor(
    private readonly cluster: Cluster,
    private readonly observer: number,
    private readonly explains: (warning: string, name: Name) => boolean,
  ) {
    this.watching = this.watch().catch((error) => void this.unwarned.push(String(error)));
  }

  /** The outages without a warning. */
  async end(): Promise<string[]> {
    this.isOver = true;
    await this.watching;
    return this.unwarned;
  }

  private async watch(): Promise<void> {
    while (!this.isOver) {
      const overdue = NAMES.filter((name) => this.outageMs(name) > CHECK_MS);
      const warnings = overdue.length > 0 ? await this.cluster.warnings(this.observer) : [];
      await sleep(overdue.length > 0 ? CLIENT_MS : 200);
      for (const name of overdue)
        if (this.outageMs(name) > CHECK_MS && !warnings.some((one) => this.explains(one, name)))
          this.unwarned.push(`${name} after ${Math.round(this.outageMs(name))} ms: ${JSON.stringify(warnings)}`);
    }
  }

  private outageMs(name: Name): number {
    const { isServed, since } = this.cluster.clients.get(name)!;
    return isServed ? 0 : performance.now() - since;
  }
}
