import type { Client } from '../host/contract/client-handling.js';
import type { ReplyTo } from './engine-types.js';
import type { OwnerId } from './owner.js';

const ORIGINAL = Symbol.for('chorale.unwatched-context');

/**
 * The clients on satellites for which an engine has kept nothing, so that another parent can serve them as new ones. A handler knows
 * its client only as the `owner` in its context, so a client is pinned to this node as soon as a handler may have kept that.
 */
export class MovableClients {
  readonly byOwner = new Map<OwnerId, Client>();

  /** @param releasesOwners whether the engine's `ownersGone` has a parameter */
  constructor(private readonly releasesOwners: () => boolean) {}

  /** The context to give to `handler`. */
  watch<Context extends ReplyTo>(context: Context, handler: { readonly length: number }): Context {
    if (this.byOwner.size === 0 || !this.byOwner.has(context.owner)) return context;
    // Such a handler may store the whole context, whose owner only `ownersGone` reads.
    if (handler.length > 1 && this.releasesOwners()) this.pin(context.owner);
    return this.watched(context);
  }

  /** Separate, because V8 would allocate the closure's context for every operation. */
  private watched<Context extends ReplyTo>(context: Context): Context {
    const get = (): OwnerId => {
      this.pin(context.owner);
      return context.owner;
    };
    return Object.defineProperties({ ...context }, { owner: { get }, [ORIGINAL]: { value: context } });
  }

  private pin(owner: OwnerId): void {
    this.byOwner.get(owner)?.pin?.();
    this.byOwner.delete(owner);
  }
}

/** For answering a call, which keeps nothing. */
export function unwatched(to: ReplyTo): ReplyTo {
  return (to as { readonly [ORIGINAL]?: ReplyTo })[ORIGINAL] ?? to;
}
