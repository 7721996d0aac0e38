/** This node's address on a link, from which it connects and on which it listens. */
export interface FailureDetectorLink {
  readonly localAddress: string;
  readonly port: number;
  /** `totem.ip_dscp`; 0 if not given. */
  readonly dscp?: number;
}

/** The addresses of another node. */
export interface FailureDetectorPeer {
  readonly nodeId: number;
  /** By link, in the order of `links`; undefined where it has none. */
  readonly addresses: readonly (string | undefined)[];
}

export interface FailureDetectorOptions {
  readonly links: readonly FailureDetectorLink[];
  /** The other nodes. */
  readonly peers: readonly FailureDetectorPeer[];
}

/** The kernel reports addresses in their shortest form; a configuration may use another. */
export function canonicalAddress(address: string): string {
  return address.includes(':') ? new URL(`http://[${address.replace(/%.*$/, '')}]`).hostname : address;
}
