import type { Offer, Releases } from '../protocol/defined.proto.js';
import type { DefinedState } from './state.js';

/* The replicated rules by which a deployed service switches its code. README.md has the invariant. */

const NO_RELEASES: Releases = { offers: [], serving: 0, revision: 0, release: 0, version: 0 };

/** Without an offer, the members' versions decide, as for a service from a file. */
export function setOffers({ header }: DefinedState, offers: Offer[]): void {
  if (offers.length === 0) delete header.releases;
  else header.releases = { ...(header.releases ?? NO_RELEASES), offers };
}

/**
 * Adopts the deployment that all members offer. Its code serves from this entry on, or with a higher version from the end of its
 * migration. Returns true if it is a new one.
 */
export function adoptOffer({ header }: DefinedState, isMember: (node: number) => boolean): boolean {
  const { releases } = header;
  const offers = releases?.offers.filter(({ node }) => isMember(node)) ?? [];
  if (releases === undefined || offers.length === 0) return false;
  const { revision, release, version } = offers[0]!;
  const isSame = (other: Offer | Releases): boolean => other.revision === revision && other.release === release;
  const isNew = !isSame(releases) && offers.every(isSame);
  if (isNew) {
    Object.assign(releases, { revision, release, version });
    header.failure = '';
    header.version ||= version;
    // This voids the pieces that the old code has computed, and that are still on their way.
    header.head++;
  }
  if (releases.version === header.version) releases.serving = releases.release;
  else if (releases.version > header.version && nodesWith(releases.release, offers).length === 0)
    header.failure ||= 'a bundle that loads on no member';
  return isNew;
}

/** The release whose handlers or migration have to run now; 0 if the state names none. */
export function activeBundle({ header: { releases, version }, agreedVersion }: DefinedState): number {
  return (version < agreedVersion ? releases?.release : releases?.serving) ?? 0;
}

/** A node that has yet to try the bundle runs it only if no other can, because calls would fail there if it does not load. */
export function nodesWith(release: number, offers: readonly Offer[]): number[] {
  const certain = offers.filter(({ loaded }) => loaded.includes(release));
  const able = certain.length > 0 ? certain : offers.filter(({ untried }) => untried.includes(release));
  return able.map(({ node }) => node);
}
