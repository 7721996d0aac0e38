import type { Offer, Bundles } from '../protocol/defined.proto.js';
import type { DefinedState } from './state.js';

/* The replicated rules by which a deployed service switches its code. README.md has the invariant. */

const NO_BUNDLES: Bundles = { offers: [], serving: 0, revision: 0, bundle: 0, version: 0 };

/** Without an offer, the members' versions decide, as for a service from a file. */
export function setOffers({ header }: DefinedState, offers: Offer[]): void {
  if (offers.length === 0) delete header.bundles;
  else header.bundles = { ...(header.bundles ?? NO_BUNDLES), offers };
}

/**
 * Adopts the deployment that all members offer. Its code serves from this entry on, or with a higher version from the end of its
 * migration. Returns true if it is a new one.
 */
export function adoptOffer({ header }: DefinedState, isMember: (node: number) => boolean): boolean {
  const { bundles } = header;
  const offers = bundles?.offers.filter(({ node }) => isMember(node)) ?? [];
  if (bundles === undefined || offers.length === 0) return false;
  const { revision, bundle, version } = offers[0]!;
  const isSame = (other: Offer | Bundles): boolean => other.revision === revision && other.bundle === bundle;
  const isNew = !isSame(bundles) && offers.every(isSame);
  if (isNew) {
    Object.assign(bundles, { revision, bundle, version });
    header.failure = '';
    header.version ||= version;
    // This voids the pieces that the old code has computed, and that are still on their way.
    header.head++;
  }
  if (bundles.version === header.version) bundles.serving = bundles.bundle;
  else if (bundles.version > header.version && nodesWith(bundles.bundle, offers).length === 0)
    header.failure ||= 'a bundle that loads on no member';
  return isNew;
}

/** The bundle whose handlers or migration have to run now; 0 if the state names none. */
export function activeBundle({ header: { bundles, version }, agreedVersion }: DefinedState): number {
  return (version < agreedVersion ? bundles?.bundle : bundles?.serving) ?? 0;
}

/** A node that has yet to try the bundle runs it only if no other can, because calls would fail there if it does not load. */
export function nodesWith(bundle: number, offers: readonly Offer[]): number[] {
  const certain = offers.filter(({ loaded }) => loaded.includes(bundle));
  const able = certain.length > 0 ? certain : offers.filter(({ untried }) => untried.includes(bundle));
  return able.map(({ node }) => node);
}
