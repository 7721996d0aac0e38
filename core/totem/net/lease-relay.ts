/** The relay of each node that is not reached directly; undefined: the relay is not in force. */
export type RelayRoutes = ReadonlyMap<number, number> | undefined;

interface LeasePacket {
  readonly kind: string;
  readonly from: number;
  readonly to: number;
}

/** Routes lease packets, which bypass the transport, through the relays that the transport has found. */
export class LeaseRelay {
  routes: RelayRoutes;
  private readonly unanswered = new Set<number>();

  /** @param suspect makes the transport probe the path to a node */
  constructor(
    private readonly nodeId: number,
    private readonly suspect: (nodeId: number) => void,
  ) {}

  /** Call for each packet of this node. Returns the relay that gets a copy of it. */
  sending({ kind, to }: LeasePacket): number | undefined {
    if (kind === 'request' && this.routes !== undefined) {
      // The transport sees no late token while a ring is being formed.
      if (this.unanswered.has(to)) this.suspect(to);
      this.unanswered.add(to);
    }
    return this.routes?.get(to);
  }

  /** Call for each authentic packet. Returns whether to forward it. `isDirect`: it came from its sender's address. */
  arrived({ kind, from, to }: LeasePacket, isDirect: boolean): boolean {
    if (to !== this.nodeId) return isDirect && this.routes !== undefined;
    if (kind === 'grant') this.unanswered.delete(from);
    return false;
  }
}
