import { setImmediate, setTimeout } from 'node:timers/promises';
import { openQuorum, type QuorumClient } from 'chorale/quorum';
import { now, served, write } from './writing.js';

const ASK_EVERY_MS = 50;
/** Events and answers come on two ways: an event from before an answer is there by then. */
const EVENTS_BEHIND_MS = 2;

/** What a program knows of its node's quorum. It acts only while the node may serve. */
export class Quorum {
  private quorate = false;
  private losses = 0;
  private client: QuorumClient | undefined;

  constructor(private readonly path: string) {}

  get holds(): boolean {
    return this.quorate;
  }

  /** Until the daemon is gone: then the node is not quorate as far as this program is concerned. */
  async follow(): Promise<void> {
    const client = await openQuorum({ path: this.path });
    try {
      client.listen((event) => {
        if (event.kind !== 'quorum') return;
        const { quorate, members, ringId } = event;
        this.told(quorate, `${ringId.representative}.${ringId.seq.toString(16)}`, Number(ringId.seq), members);
      });
      void client.ended.then(() => this.told(false, '', 0, []));
      await client.trackStart();
      this.client = client;
      for (;;) {
        const from = now();
        if (await client.quorate()) served('quorum', from);
        await setTimeout(ASK_EVERY_MS);
      }
    } finally {
      this.client = undefined;
      client.close();
    }
  }

  /** Does something, and tells whether the node was quorate from before its beginning until after its end. */
  async during<T>(work: () => Promise<T>): Promise<{ value: T; to: number; quorate: boolean }> {
    const { quorate, losses } = this;
    const value = await work();
    const to = now();
    return { value, to, quorate: quorate && (await this.stillHolds(losses)) };
  }

  private async stillHolds(losses: number): Promise<boolean> {
    const answer = await this.client?.quorate().catch(() => false);
    await setTimeout(EVENTS_BEHIND_MS);
    // A process that had no CPU meanwhile runs its timers before it reads events.
    await setImmediate();
    return answer === true && this.losses === losses;
  }

  private told(quorate: boolean, ring: string, seq: number, members: readonly number[]): void {
    if (!quorate) this.losses++;
    this.quorate = quorate;
    write({ is: 'quorum', at: now(), quorate, ring, seq, members });
  }
}
