import {
  AisHandle,
  AisLibrary,
  B_01_01,
  SaError,
  checkBuffer,
  daemonBindings,
  fillBuffer,
  invalid,
  readTrackFlags,
  type LibraryOptions,
  type SaTime,
  type Session,
  type TrackBuffer,
  type TrackMode,
} from 'chorale/sdk/library';
import type { NodeAddress } from './address.js';
import type { Member, Transition, View } from './messages.proto.js';
import { ClusterChange, LOCAL_NODE_ID, Operations, SERVICE, transition, type AddressFamily } from './protocol.js';

export { TrackFlags } from 'chorale/sdk/library';
export type { NodeAddress } from './address.js';
export { AddressFamily, ClusterChange } from './protocol.js';

/** SA_CLM_LOCAL_NODE_ID: the node of the calling process. */
export const SA_CLM_LOCAL_NODE_ID = LOCAL_NODE_ID;

/** SaClmClusterNodeT. */
export interface ClusterNode {
  readonly nodeId: number;
  readonly nodeAddress: NodeAddress;
  readonly nodeName: string;
  readonly member: boolean;
  /** When the node started, in nanoseconds since 1970 on its own clock. */
  readonly bootTimestamp: SaTime;
  /** The number of the view in which the node became a member. */
  readonly initialViewNumber: bigint;
}

/** SaClmClusterNotificationT. */
export interface ClusterNotification {
  readonly clusterNode: ClusterNode;
  readonly clusterChange: ClusterChange;
}

/** SaClmClusterNotificationBufferT. `capacity` limits the number of entries. */
export interface ClusterNotificationBuffer extends TrackBuffer<ClusterNotification> {
  viewNumber: bigint;
}

/** An empty buffer for `clusterTrack`, with `capacity` entries or unlimited. */
export function notificationBuffer(capacity?: number): ClusterNotificationBuffer {
  return { viewNumber: 0n, numberOfItems: 0, notification: [], ...(capacity === undefined ? {} : { capacity }) };
}

/** SaClmCallbacksT. `error` is undefined for SA_AIS_OK. */
export interface ClmCallbacks {
  /** saClmClusterNodeGetCallback. */
  clusterNodeGet(invocation: bigint, clusterNode: ClusterNode | undefined, error: SaError | undefined): void;
  /** saClmClusterTrackCallback: the view, and how many of its entries are members. */
  clusterTrack(buffer: ClusterNotificationBuffer, numberOfMembers: number, error: SaError | undefined): void;
}

/** The Cluster Membership Service library, B.01.01. `initialize` returns handles. */
export class ClmLibrary extends AisLibrary<ClmCallbacks, Clm> {
  /** Selects a local daemon by `{ instance: 'a' }` or `{ path }`, like `connect`; without options, the default daemon. */
  constructor(options: LibraryOptions = {}) {
    super(
      { service: SERVICE.name, versions: [B_01_01], create: (session) => new Clm(session) },
      daemonBindings(options),
    );
  }
}

/** A handle of the Cluster Membership library (SaClmHandleT). Methods reject with an SaError. */
export class Clm extends AisHandle<ClmCallbacks> {
  /** Undefined while the handle does not track changes. */
  private mode: TrackMode | undefined;

  constructor(session: Session<ClmCallbacks>) {
    super(session);
    this.onNotice(transition, (change) => this.changed(change));
  }

  /**
   * saClmClusterTrack. With CURRENT, the view is written to `buffer` or, without one, passed to the callback. With CHANGES or
   * CHANGES_ONLY, the callback receives each later transition until `clusterTrackStop`. ERR_BAD_FLAGS; ERR_INVALID_PARAM for a buffer
   * of no capacity; ERR_INIT if the callback is needed and missing; ERR_NO_SPACE if the buffer is too small: `numberOfItems` is the
   * required capacity, and tracking does not start.
   */
  async clusterTrack(trackFlags: number, buffer?: ClusterNotificationBuffer | null): Promise<void> {
    const { current, mode } = readTrackFlags(trackFlags);
    const target = current ? (buffer ?? undefined) : undefined;
    if (target !== undefined) checkBuffer(target);
    this.check();
    if (mode !== undefined || (current && target === undefined)) this.needed('clusterTrack');
    const arrived = (view: View): void => {
      // Tracking starts here if the call succeeds, because the next transition may directly follow this reply.
      if (view.members.length <= (target?.capacity ?? Infinity)) this.mode = mode ?? this.mode;
      if (current && target === undefined) this.show(bufferOf(view), view.members.length);
    };
    const view = await this.call(Operations.track, { changes: mode !== undefined }, { arrived });
    if (target === undefined) return;
    fillBuffer(target, bufferOf(view).notification);
    target.viewNumber = BigInt(view.number);
  }

  /** saClmClusterTrackStop. ERR_NOT_EXIST if this handle does not track changes. */
  async clusterTrackStop(): Promise<void> {
    this.check();
    if (this.mode === undefined) {
      throw new SaError(
        'ERR_NOT_EXIST',
        'this handle does not track changes; start tracking with clusterTrack and CHANGES',
      );
    }
    this.mode = undefined;
    await this.call(Operations.trackStop, {});
  }

  /** saClmClusterNodeGet. ERR_TIMEOUT, at once for a timeout of 0; ERR_INVALID_PARAM if `nodeId` is not a member. */
  async clusterNodeGet(nodeId: number, timeout: SaTime): Promise<ClusterNode> {
    return nodeOf(await this.call(Operations.nodeGet, { node: checkedId(nodeId) }, { timeout }), true);
  }

  /** saClmClusterNodeGetAsync: the callback receives the result. Throws ERR_INIT without that callback. */
  clusterNodeGetAsync(invocation: bigint, nodeId: number): void {
    this.check();
    const callback = this.needed('clusterNodeGet');
    this.start(Operations.nodeGet, { node: checkedId(nodeId) }, ({ error, reply }) => {
      this.queue(() => callback(invocation, reply && nodeOf(reply, true), error));
    });
  }

  private changed({ number, changes }: Transition): void {
    if (this.mode === undefined) return;
    const all = changes.map(({ member, change }) => notificationOf(member!, change as ClusterChange));
    const members = all.filter(({ clusterNode }) => clusterNode.member).length;
    const notification =
      this.mode === 'changes' ? all : all.filter(({ clusterChange }) => clusterChange !== ClusterChange.NO_CHANGE);
    this.show({ viewNumber: BigInt(number), numberOfItems: notification.length, notification }, members);
  }

  private show(buffer: ClusterNotificationBuffer, numberOfMembers: number): void {
    const { clusterTrack } = this.callbacks;
    if (clusterTrack) this.queue(() => clusterTrack(buffer, numberOfMembers, undefined));
  }
}

function bufferOf({ number, members }: View): ClusterNotificationBuffer {
  const notification = members.map((member) => notificationOf(member, ClusterChange.NO_CHANGE));
  return { viewNumber: BigInt(number), numberOfItems: notification.length, notification };
}

function notificationOf(member: Member, clusterChange: ClusterChange): ClusterNotification {
  return { clusterNode: nodeOf(member, clusterChange !== ClusterChange.LEFT), clusterChange };
}

function nodeOf({ node, about, initialView }: Member, member: boolean): ClusterNode {
  const { family, address, name, boot } = about!;
  return {
    nodeId: node,
    nodeAddress: { family: family as AddressFamily, value: address },
    nodeName: name,
    member,
    bootTimestamp: boot,
    initialViewNumber: BigInt(initialView),
  };
}

function checkedId(nodeId: number): number {
  if (Number.isInteger(nodeId) && nodeId >= 0 && nodeId <= LOCAL_NODE_ID) return nodeId;
  throw invalid(`${String(nodeId)} is not a node id; pass an unsigned 32-bit integer`);
}
