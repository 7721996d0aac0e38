import type { CapabilityUser } from '../../../core/host/contract/capabilities.js';
import { silentLogger } from '../../../core/base/logger.js';

/** An engine, as far as what the daemon provides to it knows one. */
export class EngineUser implements CapabilityUser {
  readonly service = 'test';
  readonly log = silentLogger;
  readonly store = { load: () => undefined, save: () => undefined };
  private readonly ends: (() => void)[] = [];
  private wake = (): void => undefined;

  run(_what: string, callback: () => void): void {
    callback();
  }

  onEnd(callback: () => void): void {
    this.ends.push(callback);
  }

  end(): void {
    for (const end of this.ends.splice(0)) end();
  }

  /** A listener of an engine, what it was told, and the first event of a kind. */
  follow<Event extends { readonly kind: string }>() {
    const events: Event[] = [];
    const listener = (event: Event): void => {
      events.push(event);
      this.wake();
    };
    const next = <Kind extends Event['kind']>(kind: Kind): Promise<Event & { kind: Kind }> =>
      this.until(() => events.find((event): event is Event & { kind: Kind } => event.kind === kind));
    return { listener, events, next };
  }

  /** Something has come that `until` may wait for. */
  heard(): void {
    this.wake();
  }

  /** Waits until there is such a thing; what nobody tells of is looked for now and then. */
  async until<T>(find: () => T | undefined): Promise<T> {
    for (;;) {
      const found = find();
      if (found !== undefined) return found;
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, 20);
        this.wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  }
}
