import type { Severity } from '../../base/logger.js';
import type { RingId } from '../../base/ring.js';
import type { KeyNews, QuorumWord } from '../link/entries.js';
import type { ParentInfo } from '../link/greeting.js';
import type { TunnelEntry } from '../link/tunnel-entries.js';
import type { Place } from '../../relay/place.js';
import type { OrderChunk } from '../../relay/order-log.js';

/*
 * What the ring's side of a parent and the server of its satellites say to each other. Plain data: the server may run on a thread of
 * its own.
 */

/** A link of a satellite: its run and its number name it in the whole cluster, and the higher one counts. */
export interface LinkName {
  readonly nodeId: number;
  readonly run: number;
  readonly link: number;
}

/** Whether a link of a satellite came after another of the same. */
export function isNewer(a: Omit<LinkName, 'nodeId'>, b: Omit<LinkName, 'nodeId'>): boolean {
  return a.run > b.run || (a.run === b.run && a.link > b.link);
}

/** What the ring's last synchronization and its quorum provider came to. */
export interface ClusterPicture {
  readonly ringId: RingId;
  readonly members: readonly number[];
  readonly quorum: QuorumWord;
}

/** Times in milliseconds. */
export interface LinkTimes {
  /** The ring's token time-out. */
  readonly tokenMs: number;
  readonly beatMs: number;
  /** From when a satellite sent what was answered: as long its programs may count on quorum. */
  readonly leaseMs: number;
  /** From when a satellite was lost until the cluster says that it is gone. */
  readonly goneMs: number;
}

export type ServerOrder =
  /** The ring works and is quorate at this moment, or is not. Told again and again: an old word counts for nothing. */
  | { readonly kind: 'pulse'; readonly serves: boolean }
  | { readonly kind: 'picture'; readonly picture: ClusterPicture }
  /** Keys of the map that have changed; `anew`: all there are. */
  | { readonly kind: 'keys'; readonly news: readonly KeyNews[]; readonly anew: boolean }
  | { readonly kind: 'times'; readonly times: LinkTimes }
  | { readonly kind: 'parents'; readonly parents: readonly ParentInfo[] }
  /** What the ring has ordered, as far as all its members have it. */
  | { readonly kind: 'ordered'; readonly chunk: OrderChunk }
  /** Nothing that satellites would be told has come since, up to this place. */
  | { readonly kind: 'passed'; readonly place: Place }
  /** This node speaks for the satellite, of which everything up to a number is in the order. */
  | { readonly kind: 'taken'; readonly link: LinkName; readonly number: number; readonly opening: number }
  /** What the satellite sent with this number is not said on the ring. */
  | { readonly kind: 'refused'; readonly link: LinkName; readonly number: number; readonly why: string }
  /** The cluster has given the satellite up before it came back. */
  | { readonly kind: 'givenUp'; readonly link: LinkName }
  /** All ring nodes know that the satellite is here. */
  | { readonly kind: 'attached'; readonly link: LinkName }
  /** These satellites are to go to other ring nodes. */
  | { readonly kind: 'move'; readonly moves: readonly { readonly satellite: number; readonly to: number }[] }
  /** The satellite has a newer link elsewhere. */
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
  /** The node leaves the ring. */
  | { readonly kind: 'leave' };

/** A message for a group, as a satellite has sent it. */
export interface SentMessage {
  readonly link: LinkName;
  /** Counts the satellite's messages. */
  readonly number: number;
  /** With which `taken` it was sent. */
  readonly opening: number;
  readonly fn: number;
  readonly isSafe: boolean;
  /** What follows the header on the ring. */
  readonly body: Uint8Array;
}

export type ServerReport =
  /** The server has begun, and knows nothing yet. */
  | { readonly kind: 'ready' }
  | {
      readonly kind: 'attach';
      readonly link: LinkName;
      readonly name: string;
      readonly address: string;
      /** It goes on where another link of the same run ended: its programs are in groups. */
      readonly resumes: boolean;
    }
  /** Satellites know of this ring now, or are about to: those that could had gone elsewhere if it is not quorate. */
  | { readonly kind: 'settled'; readonly ringId: RingId }
  | ({ readonly kind: 'send' } & SentMessage)
  /** `silentMs` ago it was heard last; `polite`: it has said that it leaves the cluster. */
  | { readonly kind: 'detach'; readonly link: LinkName; readonly silentMs: number; readonly polite: boolean }
  | {
      readonly kind: 'ask';
      readonly link: LinkName;
      readonly call: number;
      readonly question: number;
      readonly body: Uint8Array;
    }
  | { readonly kind: 'tunnel'; readonly link: LinkName; readonly entry: TunnelEntry }
  | { readonly kind: 'log'; readonly severity: Severity; readonly text: string };

/** A range of node ids. */
export type NodeIds = readonly [first: number, last: number];

/** `1001`, or the first and last of several: `1001-1100`. Undefined if it is neither. */
export function parseNodeIds(text: string): NodeIds | undefined {
  const [, from, to = from] = /^(\d{1,10})(?:-(\d{1,10}))?$/.exec(text) ?? [];
  const range: NodeIds = [Number(from), Number(to)];
  return range[0] >= 1 && range[0] <= range[1] && range[1] < 2 ** 31 ? range : undefined;
}

export function isAmong(ranges: readonly NodeIds[], nodeId: number): boolean {
  return ranges.some(([first, last]) => nodeId >= first && nodeId <= last);
}

/** Who may be a satellite of this parent, and how many. */
export interface ServerRules {
  /** The key that satellites' keys come from. */
  readonly master: Uint8Array;
  readonly nodeIds: readonly NodeIds[];
  readonly refused: readonly NodeIds[];
  readonly limit: number;
  /** Bytes of the ring's order that are kept for satellites; 64 MiB if missing. */
  readonly tail?: number;
}

/** What a ring node provides to its engine: the server of its satellites, beside the ring. */
export interface SatelliteLinks {
  /** Begins to serve. Returns at once; the first report is `ready`. */
  open(listener: (report: ServerReport) => void): SatelliteLinksPort;
}

export interface SatelliteLinksPort {
  order(order: ServerOrder): void;
  /** The node has left: satellites may take a moment to go elsewhere. */
  close(): void;
}
