/** Where this node is on a link: it connects from there and listens there. */
export interface WitnessLink {
  readonly localAddress: string;
  readonly port: number;
}

/** Where another node is. */
export interface WitnessPeer {
  readonly nodeId: number;
  /** By link, in the order of `links`; undefined where it has none. */
  readonly addresses: readonly (string | undefined)[];
}

export interface WitnessOptions {
  readonly links: readonly WitnessLink[];
  /** The other nodes. */
  readonly peers: readonly WitnessPeer[];
}

/** The kernel writes addresses in their shortest form; people need not. */
export function canonicalAddress(address: string): string {
  return address.includes(':') ? new URL(`http://[${address.replace(/%.*$/, '')}]`).hostname : address;
}

/** An IPv6 address that is only valid on its interface, with the interface of this node's address if it names none. */
export function withScope(address: string, localAddress: string): string {
  const scope = /%.*$/.exec(localAddress)?.[0];
  return scope !== undefined && /^fe[89ab]/i.test(address) && !address.includes('%') ? address + scope : address;
}
