export type LinkMode = 'passive' | 'active' | 'rr';

/** The properties of a link that link selection uses. */
export interface ChoosableLink {
  readonly priority: number;
  readonly isUp: boolean;
  /** The link may be about to go down. */
  readonly isSuspect: boolean;
}

/**
 * Selects the links for messages to a host, from all its links in number order. In `active` mode every message takes all of them; in
 * `rr` mode messages take them in turn. An empty result means that the host is unreachable.
 */
export function routeTo<Link extends ChoosableLink>(mode: LinkMode, links: readonly Link[]): Link[] {
  const up = links.filter(({ isUp }) => isUp);
  const sure = up.filter(({ isSuspect }) => !isSuspect);
  const usable = sure.length > 0 ? sure : up;
  if (mode !== 'passive' || usable.length < 2) return usable;
  // The highest priority wins, then the lowest link number.
  return [usable.reduce((best, one) => (one.priority > best.priority ? one : best))];
}
