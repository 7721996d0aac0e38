import { authorityOf, type Authority } from '../../host/authority/authority.js';
import type { PluginContext, QuorumView } from '../../host/contract/plugin.js';

/**
 * The node's `Authority` in the form that `QuorumGate` takes. While `hasFencing` holds, the caller waits for the fence service before each
 * takeover, so the provider's flag is enough. The end of a lease has no event, so poll at least every 100 ms, as `QuorumGate` does.
 */
export class LeasedQuorum implements QuorumView {
  private readonly authority: Authority;

  constructor(
    private readonly context: PluginContext,
    private readonly hasFencing: () => boolean,
  ) {
    this.authority = authorityOf(context);
  }

  get quorate(): boolean {
    return this.hasFencing() ? this.authority.provider.quorate : this.authority.mayAct;
  }

  get wasQuorate(): boolean {
    const { provider } = this.authority;
    return (provider.wasQuorate ?? provider.quorate) && (this.hasFencing() || this.authority.hasDecided);
  }

  /** @internal */
  get isProvisional(): boolean {
    return this.context.cluster?.fencing?.()?.isProvisional === true;
  }

  /** @internal No other ring has gone on in place of this one, although the leases of absent nodes may still run. */
  get hasAuthority(): boolean {
    return this.hasFencing() ? this.quorate : this.authority.mayDecide;
  }

  /** Why a node that the provider calls quorate has no authority. */
  get obstacle(): string | undefined {
    return this.authority.provider.quorate && !this.hasFencing() ? this.authority.obstacle : undefined;
  }

  /** Whether work may start: the leases of all absent nodes have ended, at least `delayMs` ago. */
  isExclusive(delayMs = 0): boolean {
    return this.hasFencing() || this.authority.mayTakeOver(delayMs);
  }

  /**
   * The context for a `ReplicatedEngine`, so that the side that may have done work wins a merge: the one with authority, and not one
   * that has only waited for its startup fencing.
   */
  inContext(): PluginContext {
    return { ...this.context, quorum: this };
  }
}
