import type { SessionClient } from '../../client/session/session-client.js';
import { PUSHED_PAGE } from '../protocol/map.js';
import type { Item, Page, PushedPage } from '../protocol/map.proto.js';

const clients = new WeakMap<SessionClient, { lastNumber: number; readonly watches: Map<number, WatchPages> }>();

/** Merges the replies to one watch's polls with the pages that the node sends ahead of topics' messages. The two may overlap. */
export class WatchPages {
  private readonly number: number;
  private readonly pages: Omit<PushedPage, 'watch'>[] = [];
  private isPolling = false;
  private failure: { readonly thrown: unknown } | undefined;
  private wake: (() => void) | undefined;

  /** @param revision the reader has the changes up to this one */
  constructor(
    private readonly link: SessionClient,
    private revision: number,
    private readonly poll: (after: number, watch: number) => Promise<Page>,
  ) {
    const client = clients.get(link) ?? { lastNumber: 0, watches: new Map<number, WatchPages>() };
    clients.set(link, client);
    client.watches.set((this.number = ++client.lastNumber), this);
    link.onNotice(PUSHED_PAGE, (page) => client.watches.get(page.watch)?.add(page));
  }

  async next(): Promise<Item[]> {
    const { pages, revision } = this;
    for (;;) {
      const at = pages.findIndex(({ after }) => after <= revision);
      if (at >= 0) {
        const page = pages.splice(at, 1)[0]!;
        this.revision = Math.max(revision, page.revision);
        return page.items.filter((item) => item.revision > revision);
      }
      if (this.failure !== undefined) throw this.failure.thrown;
      if (!this.isPolling) void this.pollAfter(revision);
      await new Promise<void>((resolve) => (this.wake = resolve));
    }
  }

  close(): void {
    clients.get(this.link)!.watches.delete(this.number);
  }

  private add(page: Omit<PushedPage, 'watch'>): void {
    this.pages.push(page);
    this.wake?.();
  }

  private async pollAfter(after: number): Promise<void> {
    this.isPolling = true;
    try {
      this.add({ ...(await this.poll(after, this.number)), after });
    } catch (thrown) {
      this.failure = { thrown };
      this.wake?.();
    }
    this.isPolling = false;
  }
}
