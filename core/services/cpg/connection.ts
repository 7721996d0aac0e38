import { RequestPostponed, type Client } from '../../host/contract/client-handling.js';
import type { Iteration } from './iteration.js';
import { multicastHead } from './protocol.js';
import { REQUEST_HEADER } from '../../client/protocol/packet.js';
import type { Group } from './processes.js';
import type { SendQuota } from './send-quota.js';

export type ConnectionState = 'unjoined' | 'join started' | 'join completed' | 'leave started';

/** The state of one client connection. A connection is in at most one group. */
export class CpgConnection {
  state: ConnectionState = 'unjoined';
  /** Set from the join on. */
  group: Group | undefined;
  /** The process id the client joined with. */
  pid = 0;
  flags = 0;
  initialTotemSent = false;
  /** The number of group changes delivered to it, now and when it sent the first fragment of its message. */
  transitions = 0;
  transitionsAtFirstFragment = 0;
  /** False once the client has finalized: it gets no more events. */
  listed = true;
  /** The client reads DELIVERIES. */
  readsLists = false;
  /** The offset at which a partly sent list continues; 0 if there is none. */
  listDone = 0;
  /** Lists sent but not yet delivered. */
  listsInFlight = 0;
  /** The client has disconnected; its lists may still be in flight. */
  isGone = false;
  /** Runs when all its lists have been delivered. */
  afterDelivery: (() => void) | undefined;
  /** Set while a slow reader limits its multicasts. */
  quota: SendQuota | undefined;
  /** The client has closed the connection, and its last requests are being handled. */
  isExiting = false;
  /** It has sent some fragments of a message, but not the last. */
  isInMessage = false;
  readonly iterations = new Map<bigint, Iteration>();
  private afterWideRoom: (() => void) | undefined;
  private widePostponement: RequestPostponed | undefined;
  private head: Int32Array | undefined;
  private headBytes: Uint8Array | undefined;

  constructor(
    readonly client: Client,
    /** Counts connections: the newest has the highest. */
    readonly serial: number,
  ) {}

  get receives(): boolean {
    return this.state === 'join completed' || this.state === 'leave started';
  }

  get mayMulticast(): boolean {
    return this.state === 'join started' || this.state === 'join completed';
  }

  /** Postpones the current request unless the quota has these bytes. The library refuses multicasts once its buffer is full. */
  awaitQuota(bytes: number): void {
    if (this.quota?.admits(bytes) === false) throw this.quota.postponed;
  }

  /**
   * Returns what to throw instead of `full`. The library refuses multicasts until all that it has accepted are sent, because a slow line
   * needs many seconds for a full buffer.
   */
  postponeWide(full: RequestPostponed): RequestPostponed {
    return (this.widePostponement ??= new RequestPostponed({
      whenRoom: (resume) => {
        this.afterWideRoom = resume;
        this.signalWideRoom();
        full.room!.whenRoom(() => this.resumeWide());
      },
    }));
  }

  resumeWide(): void {
    const resume = this.afterWideRoom;
    if (resume === undefined) return;
    this.afterWideRoom = undefined;
    resume();
    this.signalWideRoom();
  }

  /**
   * Tells libcpg whether to return ERR_TRY_AGAIN. Between fragments it would soon give up the message, and then start over. Chorale's
   * own client waits when its buffer is full, and would hold back all its other requests too.
   */
  private signalWideRoom(): void {
    const mustWait = this.afterWideRoom !== undefined;
    this.client.refuseMulticasts?.(mustWait && !this.isInMessage && !this.readsLists);
  }

  /** Adds the connection to the group. It gets no events until its join is delivered. */
  enter(group: Group, pid: number, flags: number, nodeId: number): void {
    this.state = 'join started';
    this.group = group;
    this.pid = pid;
    this.flags = flags;
    this.headBytes = multicastHead(group.field, pid, nodeId, this.client.id);
    this.head = new Int32Array(this.headBytes.buffer, this.headBytes.byteOffset, this.headBytes.length / 4);
    group.connections = [...group.connections, this].sort((a, b) => b.serial - a.serial);
  }

  /** Leaves the group and returns to the initial state. */
  reset(): void {
    const { group } = this;
    if (group) group.connections = group.connections.filter((connection) => connection !== this);
    this.state = 'unjoined';
    this.group = undefined;
    this.pid = 0;
    this.widePostponement = undefined;
  }

  /** The ring header for a multicast of `length` bytes; valid until the next call. For a list it also carries the guarantee. */
  multicastHead(length: number, listGuarantee = 0): Uint8Array {
    const head = this.head!;
    head[(152 - REQUEST_HEADER) / 4] = length;
    head[(156 - REQUEST_HEADER) / 4] = listGuarantee;
    return this.headBytes!;
  }
}
