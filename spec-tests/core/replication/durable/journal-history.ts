import { SaError } from '../../../../core/sdk/index.js';
import type { JournalClient } from './journal-cluster.js';
import type { Line, Tip } from './journal.js';

export const DurableProperty = {
  SAME: 'durable: all nodes apply the same changes',
  KEPT: 'durable: no acknowledged change is lost',
  STORED: 'durable: an acknowledged change is on enough disks',
  ONCE: 'durable: a change takes effect once, and a refused one never',
  LINEARIZABLE: 'durable: reads and changes are linearizable',
  SERVES: 'durable: the service recovers',
} as const;

/** Checks the results of the journal's clients and nodes as they arrive. */
export class JournalHistory {
  readonly acknowledged = new Set<string>();
  /** Calls that have no result yet. */
  pending = 0;
  private readonly refused = new Set<string>();
  /** By the length of the journal: its digest, as the first node or client saw it. */
  private readonly digests = new Map<number, number>();
  private readonly lengthOf = new Map<string, number>();
  /** The longest journal of any completed call. */
  private latest: Tip = { length: 0, digest: 1, revision: 0 };

  constructor(private readonly violate: (property: string, text: string) => void) {}

  /** A node has applied a line, perhaps again after a restart. */
  applied(node: number, text: string, tip: Tip): void {
    this.compare(`node ${node}`, tip);
    if ((this.lengthOf.get(text) ?? tip.length) !== tip.length)
      this.violate(DurableProperty.ONCE, `line ${text} is at ${this.lengthOf.get(text)} and at ${tip.length}`);
    if (this.refused.has(text)) this.violate(DurableProperty.ONCE, `line ${text} was refused, and is applied`);
    this.lengthOf.set(text, tip.length);
  }

  /** Resolves to whether the line was acknowledged. */
  async append(client: JournalClient, line: Line): Promise<boolean> {
    const before = this.latest;
    const result = await this.outcome(client.append(line));
    if (result instanceof Error) {
      const isCertain = result instanceof SaError && result.spec !== 'SA_AIS_ERR_TIMEOUT';
      if (isCertain && this.lengthOf.has(line.text))
        this.violate(DurableProperty.ONCE, `line ${line.text} is applied, and was refused: ${result.message}`);
      if (isCertain) this.refused.add(line.text);
      return false;
    }
    this.acknowledged.add(line.text);
    if (result.length <= before.length || result.revision <= before.revision)
      this.violate(
        DurableProperty.KEPT,
        `line ${line.text} is at ${result.length}, after a result of ${before.length}`,
      );
    this.completed(result);
    return true;
  }

  async read(client: JournalClient): Promise<boolean> {
    const before = this.latest;
    const result = await this.outcome(client.read());
    if (result instanceof Error) return false;
    if (result.length < before.length)
      this.violate(
        DurableProperty.LINEARIZABLE,
        `a read saw ${result.length} lines, after a result of ${before.length}`,
      );
    this.completed(result);
    return true;
  }

  /** Checks the journal of a node that has caught up. */
  settled(node: number, texts: readonly string[]): void {
    const present = new Set(texts);
    const lost = [...this.acknowledged].filter((text) => !present.has(text));
    if (lost.length > 0) this.violate(DurableProperty.KEPT, `node ${node} lacks ${lost.slice(0, 5).join(', ')}`);
    if (present.size < texts.length) this.violate(DurableProperty.ONCE, `node ${node} has a line twice`);
  }

  private async outcome(call: Promise<Tip>): Promise<Tip | Error> {
    this.pending++;
    const result = await call.catch((error: Error) => error);
    this.pending--;
    return result;
  }

  private completed(tip: Tip): void {
    this.compare('a client', tip);
    if (tip.length > this.latest.length) this.latest = tip;
  }

  private compare(who: string, { length, digest }: Tip): void {
    if ((this.digests.get(length) ?? digest) !== digest)
      this.violate(DurableProperty.SAME, `${who} has other lines up to line ${length}`);
    else this.digests.set(length, digest);
  }
}
