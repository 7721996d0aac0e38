/**
 * What the clients of a run did and saw. Times are milliseconds of the machine's monotonic clock, which all processes on it
 * share, so that they can be compared.
 */

/** A satellite's node id is its host's number plus this. */
export const SATELLITE_BASE = 1000;
/** Of the keys that clients add to the cluster map; the change's name follows. */
export const MAP_PREFIX = 'cluster.added.';
export const QUEUE = 'jobs';

/** One line of a client program. */
export type Entry =
  | QuorumEntry
  | CpgJoined
  | CpgSent
  | CpgSeen
  | CpgChanged
  | CpgEnded
  | LockEntry
  | RegisterEntry
  | QueueSent
  | QueueOpened
  | QueueRead
  | QueueLeft
  | MapChange
  | MapNotification
  | ServedEntry
  | IdleEntry
  | OddEntry;

/** The program's node may serve, or not any more; a program whose daemon is gone takes it as not. */
export interface QuorumEntry {
  readonly is: 'quorum';
  readonly at: number;
  readonly quorate: boolean;
  /** What this was decided for. */
  readonly ring: string;
  /** The ring's number. */
  readonly seq: number;
  readonly members: readonly number[];
}

/** A client's time in a group: `stay` names it as other members see it. */
export interface CpgJoined {
  readonly is: 'joined';
  readonly at: number;
  readonly stay: string;
}

/** The service has taken a message. */
export interface CpgSent {
  readonly is: 'sent';
  readonly at: number;
  readonly stay: string;
  readonly number: number;
}

export interface CpgSeen {
  readonly is: 'seen';
  readonly at: number;
  readonly stay: string;
  readonly from: string;
  readonly number: number;
}

export interface CpgChanged {
  readonly is: 'changed';
  readonly at: number;
  readonly stay: string;
  readonly members: readonly string[];
  readonly joined: readonly string[];
  readonly left: readonly string[];
}

/** The daemon is gone, or has closed the connection. */
export interface CpgEnded {
  readonly is: 'ended';
  readonly at: number;
  readonly stay: string;
}

/** An exclusive lock came, or is over: given back, taken away, or gone with the daemon. */
export interface LockEntry {
  readonly is: 'held' | 'free';
  readonly at: number;
  readonly lock: string;
}

/** An operation on a register. A write is written down before it is asked for, and again when it was answered. */
export interface RegisterEntry {
  readonly is: 'write' | 'read';
  readonly register: string;
  /** Each value is written once; the empty one was there before. */
  readonly value: string;
  readonly from: number;
  /** When it was answered; missing if it was not, or not by a node that was quorate all the while: it may have happened or not. */
  readonly to?: number;
}

/** A message that a queue is to take: written down before it is sent, and again when that was answered. */
export interface QueueSent {
  readonly is: 'put';
  readonly at: number;
  readonly message: string;
  /** The send was answered by a node that was quorate all the while. */
  readonly acknowledged: boolean;
}

/** The program can read the queue from now on, or not any more. */
export interface QueueOpened {
  readonly is: 'reading';
  readonly at: number;
  readonly open: boolean;
}

/** A message that was taken from a queue. */
export interface QueueRead {
  readonly is: 'got';
  readonly at: number;
  readonly message: string;
  /** The service has said that another reader may have got it before. */
  readonly again: boolean;
  /** The reader's node was quorate before and after. */
  readonly quorate: boolean;
}

/** The daemon ended while the program read a queue: a message that was just being taken counts as read. */
export interface QueueLeft {
  readonly is: 'left';
  readonly at: number;
}

/** A change of the cluster map: recorded before it is requested, and again with its result. */
export interface MapChange {
  readonly is: 'set';
  /** Names the change, and is its value. */
  readonly change: string;
  /** It adds a key of its own; otherwise it overwrites the key that all clients follow. */
  readonly addsKey: boolean;
  readonly result: 'unknown' | 'acknowledged' | 'refused';
  readonly from: number;
  readonly to: number;
}

/** The key that all clients follow has changed. */
export interface MapNotification {
  readonly is: 'notified';
  /** A program has a new tracker after each restart of its daemon. */
  readonly tracker?: number;
  readonly at: number;
  readonly change: string;
}

/** At the end of the run: the program's last request to a service is over. */
export interface IdleEntry {
  readonly is: 'idle';
  readonly at: number;
  readonly service: string;
}

/** A service has answered: with what was asked at `from`. */
export interface ServedEntry {
  readonly is: 'served';
  readonly service: string;
  readonly from: number;
  readonly at: number;
}

/** A service refused what it should not refuse. */
export interface OddEntry {
  readonly is: 'odd';
  readonly at: number;
  readonly what: string;
}

/** What a program on a node wrote down, in its order. */
export interface ProgramLog {
  readonly node: number;
  /** Names the process: a node has one after the other. */
  readonly program: string;
  /** When the process was killed; missing: it lived to the end. */
  readonly killed?: number;
  readonly entries: readonly Entry[];
}

/** When faults had ended: from `from` on nothing was done to the cluster until `to`. */
export interface Calm {
  readonly from: number;
  readonly to: number;
  /** False if the test gave up waiting. */
  readonly hasRecovered: boolean;
  /** The id of the key in the key file, and the keys of the ring nodes at the end. */
  readonly fileKey: string;
  readonly keys: readonly NodeKeys[];
}

export interface NodeKeys {
  readonly node: number;
  readonly sending: string;
  readonly accepted: readonly string[];
}

/** One fault lasted: whoever it does not concern has to be served in spite of it. */
export interface Trial {
  readonly from: number;
  readonly to: number;
  readonly fault: string;
}

/** A time in which something was true of a node. */
export interface Span {
  readonly node: number;
  readonly from: number;
  readonly to: number;
}

/** A daemon did not run: its clients could not be told anything. */
export interface Pause extends Span {
  /** Its clients and components did not run either. */
  readonly isFreeze: boolean;
}

/** A process of the node waited for a CPU. */
export type Wait = Span;

/** A process of the application, from its first heartbeat to its last. */
export interface Copy extends Span {
  readonly pid: number;
}

/** A daemon was killed or asked to end, and lost its memory. */
export interface Exit {
  readonly node: number;
  readonly at: number;
  readonly isKill: boolean;
}

/** The changes whose keys a ring node's cluster map has at the end. */
export interface FinalMap {
  readonly node: number;
  readonly changes: readonly string[];
}

export interface History {
  readonly programs: readonly ProgramLog[];
  readonly calms: readonly Calm[];
  readonly trials: readonly Trial[];
  /** Faults that must change no membership. */
  readonly harmless: readonly Trial[];
  readonly pauses: readonly Pause[];
  readonly waits: readonly Wait[];
  readonly exits: readonly Exit[];
  /** Describes each daemon that ended by itself. */
  readonly crashes: readonly string[];
  readonly copies: readonly Copy[];
  readonly maps: readonly FinalMap[];
}

/** What the manual promises, in milliseconds during which the nodes concerned run. */
export interface Bounds {
  /** Until a silent node is replaced. */
  readonly detectionMs: number;
  /** A node that is cut off may act as quorate for so long after the others have become quorate without it. */
  readonly overlapMs: number;
  /** Is added for a node that did not run, from when it runs again. */
  readonly wakingMs: number;
  /** All services answer again so long after the faults have ended, and most nodes so long after a fault has begun. */
  readonly answerMs: number;
}

export function isOnSatellite({ node }: { readonly node: number }): boolean {
  return node > SATELLITE_BASE;
}

/** The services that a program uses. */
export function servicesOf(program: { readonly node: number }): string[] {
  return isOnSatellite(program) ? ['cpg', 'quorum'] : ['cpg', 'quorum', 'lck', 'ckpt', 'msg', 'cmap'];
}

/** Entries of one kind, each with its program. */
export function entriesOf<K extends Entry['is']>(
  history: History,
  ...kinds: readonly K[]
): { readonly log: ProgramLog; readonly entry: Extract<Entry, { readonly is: K }> }[] {
  return history.programs.flatMap((log) =>
    log.entries.flatMap((entry) =>
      (kinds as readonly string[]).includes(entry.is)
        ? [{ log, entry: entry as Extract<Entry, { readonly is: K }> }]
        : [],
    ),
  );
}

export function groupBy<T, K>(items: readonly T[], key: (item: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  for (const item of items) {
    const name = key(item);
    const own = groups.get(name);
    if (own) own.push(item);
    else groups.set(name, [item]);
  }
  return groups;
}

/** A time as people read it: seconds of the machine's clock. */
export function timeText(at: number): string {
  return `${(at / 1000).toFixed(3)} s`;
}
