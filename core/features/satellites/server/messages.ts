import type { Severity } from '../../../base/logger.js';
import type { NodeIds } from '../../../base/node-ids.js';
import type { RingId } from '../../../base/ring.js';
import type { KeyChange, QuorumState } from '../link/entries.js';
import type { ParentInfo } from '../link/handshake.js';
import type { TunnelEntry } from '../link/tunnel-entries.js';
import type { Place } from '../../../replication/order-log/place.js';
import type { OrderChunk } from '../../../replication/order-log/order-log.js';

/* Messages between a parent's engine and its satellite server. They are plain data, because the server may run on its own thread. */

/** Identifies a satellite's link across the cluster. The link with the higher run and number supersedes the others. */
export interface LinkName {
  readonly nodeId: number;
  readonly run: number;
  readonly link: number;
}

/** Compares two links of the same satellite. */
export function isNewer(a: Omit<LinkName, 'nodeId'>, b: Omit<LinkName, 'nodeId'>): boolean {
  return a.run > b.run || (a.run === b.run && a.link > b.link);
}

/** The daemon that has a satellite's id, in the ring's table. */
export interface Holder {
  readonly run: number;
  readonly address: string;
  readonly attached: boolean;
}

/** A machine at `address` was refused, because the one at the address `holder` is attached with its id. */
export interface IdConflict {
  readonly nodeId: number;
  readonly address: string;
  readonly holder: string;
}

/** The membership of the last synchronization, and the quorum state. */
export interface ClusterStatus {
  readonly ringId: RingId;
  readonly members: readonly number[];
  readonly quorum: QuorumState;
}

export interface LinkTimes {
  /** The ring's token timeout. */
  readonly tokenMs: number;
  readonly beatMs: number;
  /** Programs may rely on quorum for this long after the satellite sent a heartbeat that was answered. */
  readonly leaseMs: number;
  /** Time from the loss of a satellite until the cluster removes it. */
  readonly goneMs: number;
}

export type ServerOrder =
  /** Whether the ring is operational and quorate right now. It is repeated, because each pulse expires. */
  | { readonly kind: 'pulse'; readonly serves: boolean }
  | { readonly kind: 'status'; readonly status: ClusterStatus }
  /** Changed cmap keys. With `isFull`, the complete set of keys. */
  | { readonly kind: 'keys'; readonly news: readonly KeyChange[]; readonly isFull: boolean }
  | { readonly kind: 'times'; readonly times: LinkTimes }
  | { readonly kind: 'parents'; readonly parents: readonly ParentInfo[] }
  /** Ordered entries that all ring members have received. */
  | { readonly kind: 'ordered'; readonly chunk: OrderChunk }
  /** The order has advanced to this position with no entries for satellites. */
  | { readonly kind: 'passed'; readonly place: Place }
  /** This node is now the satellite's proxy. The satellite's messages up to `number` are ordered. */
  | { readonly kind: 'taken'; readonly link: LinkName; readonly number: number; readonly opening: number }
  /** The satellite's message with this number will not be multicast. */
  | { readonly kind: 'refused'; readonly link: LinkName; readonly number: number; readonly why: string }
  /** The cluster removed the satellite before it reconnected. */
  | { readonly kind: 'givenUp'; readonly link: LinkName }
  /** All ring nodes know that the satellite is attached here. */
  | { readonly kind: 'attached'; readonly link: LinkName }
  /** This link has replaced that of another machine, whose lease must expire first. */
  | { readonly kind: 'displaced'; readonly link: LinkName }
  | { readonly kind: 'holder'; readonly nodeId: number; readonly holder: Holder }
  /** These satellites must move to other ring nodes. */
  | { readonly kind: 'move'; readonly moves: readonly { readonly satellite: number; readonly to: number }[] }
  /** The satellite has a newer link to another parent. */
  | { readonly kind: 'superseded'; readonly nodeId: number; readonly by: Omit<LinkName, 'nodeId'> }
  | { readonly kind: 'forgotten'; readonly nodeId: number }
  | {
      readonly kind: 'answer';
      readonly link: LinkName;
      readonly call: number;
      readonly error: number;
      readonly data: Uint8Array;
    }
  | { readonly kind: 'tunnel'; readonly link: LinkName; readonly entry: TunnelEntry }
  /** The node is leaving the ring. */
  | { readonly kind: 'leave' };

/** A group message from a satellite. */
export interface SentMessage {
  readonly link: LinkName;
  /** The satellite's sequence number for the message. */
  readonly number: number;
  /** The opening of the `taken` order under which the message was sent. */
  readonly opening: number;
  readonly fn: number;
  readonly isSafe: boolean;
  /** The ring message without its header. */
  readonly body: Uint8Array;
}

export type ServerReport =
  /** The server has started and has no state yet. */
  | { readonly kind: 'ready' }
  | {
      readonly kind: 'attach';
      readonly link: LinkName;
      readonly name: string;
      readonly address: string;
      /** The satellite has programs in groups, and resumes where an earlier link of the same run ended. */
      readonly resumes: boolean;
    }
  /** Satellites know of this ring, or are about to. If it is inquorate, those that could move have moved. */
  | { readonly kind: 'settled'; readonly ringId: RingId }
  | ({ readonly kind: 'send' } & SentMessage)
  /** A satellite's link has a new ReaderState, which is `level`. */
  | { readonly kind: 'backlog'; readonly nodeId: number; readonly level: number }
  /** `silentMs`: time since the satellite's last frame. `graceful`: the satellite left the cluster gracefully. */
  | { readonly kind: 'detach'; readonly link: LinkName; readonly silentMs: number; readonly graceful: boolean }
  | {
      readonly kind: 'ask';
      readonly link: LinkName;
      readonly call: number;
      readonly question: number;
      readonly body: Uint8Array;
    }
  | { readonly kind: 'tunnel'; readonly link: LinkName; readonly entry: TunnelEntry }
  /** Tunnel entries of this total `weightOf` have left the link's queue. */
  | { readonly kind: 'tunnelSent'; readonly link: LinkName; readonly weight: number }
  | ({ readonly kind: 'conflict' } & IdConflict)
  | { readonly kind: 'log'; readonly severity: Severity; readonly text: string };

/** Admission rules and limits of a parent. */
export interface ServerRules {
  /** The key from which satellite keys are derived. */
  readonly master: Uint8Array;
  /** It is accepted too, during a key rotation. */
  readonly secondMaster?: Uint8Array;
  readonly nodeIds: readonly NodeIds[];
  readonly refused: readonly NodeIds[];
  readonly limit: number;
  /** Bytes of the total order that are retained for satellites. The default is 64 MiB. */
  readonly tail?: number;
}

/** The satellite server, as a ring node provides it to the engine. */
export interface SatelliteLinks {
  /** Starts the server and returns at once. The first report is `ready`. */
  open(listener: (report: ServerReport) => void): SatelliteLinksPort;
}

export interface SatelliteLinksPort {
  order(order: ServerOrder): void;
  /** The node has left the ring. Satellites may need a moment to move to other parents. */
  close(): void;
}
