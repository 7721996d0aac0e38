import type { LibraryBindings, SaTime } from 'chorale/sdk';
import { TrackFlags, type AddressFamily, type Clm, type ClmCallbacks, type ClusterChange, type ClusterNode, type ClusterNotification, type ClusterNotificationBuffer } from '../../../../plugins/clm/index.js';
import { CHandle, CLibrary, errorOf, type CSession } from './handle.js';
import { address, as, bytes, empty, name, struct, time, u16, u32, u64, type Layout } from './memory.js';
import { TrackedBuffer, entriesAt, pointed } from './track.js';

const ADDRESS_BYTES = 64;
const decoder = new TextDecoder();

/** SaClmClusterNodeT. */
const clusterNode: Layout<ClusterNode> = as(
  struct({
    nodeId: u32,
    nodeAddress: struct({ family: u32, length: u16, value: bytes(ADDRESS_BYTES) }),
    nodeName: name,
    member: u32,
    bootTimestamp: time,
    initialViewNumber: u64,
  }),
  ({ nodeAddress: { family, length, value }, nodeName, member, ...rest }) => ({
    ...rest,
    nodeAddress: { family: family as AddressFamily, value: value.subarray(0, length) },
    nodeName: decoder.decode(nodeName),
    member: member !== 0,
  }),
);
/** SaClmClusterNotificationT. */
const notification: Layout<ClusterNotification> = as(struct({ clusterNode, clusterChange: u32 }), (read) => ({
  ...read,
  clusterChange: read.clusterChange as ClusterChange,
}));
/** SaClmClusterNotificationBufferT. */
const buffer = struct({ viewNumber: u64, numberOfItems: u32, notification: address });

/** SaClmHandleT. */
class CClm
  extends CHandle<ClmCallbacks>
  implements Pick<Clm, 'clusterTrack' | 'clusterTrackStop' | 'clusterNodeGet' | 'clusterNodeGetAsync'>
{
  async clusterTrack(trackFlags: number, given?: ClusterNotificationBuffer | null): Promise<void> {
    if (!given) return this.caller.wait('ClusterTrack', this.handle, trackFlags, null);
    const tracked = new TrackedBuffer(buffer, notification, given.capacity);
    try {
      await this.caller.wait('ClusterTrack', this.handle, trackFlags, tracked.block);
    } finally {
      given.numberOfItems = tracked.head.numberOfItems;
    }
    if ((trackFlags & TrackFlags.CURRENT) === 0) return;
    given.viewNumber = tracked.head.viewNumber;
    given.notification = tracked.entries();
  }

  clusterTrackStop(): Promise<void> {
    return this.caller.wait('ClusterTrackStop', this.handle);
  }

  async clusterNodeGet(nodeId: number, timeout: SaTime): Promise<ClusterNode> {
    const node = empty(clusterNode);
    await this.caller.wait('ClusterNodeGet', this.handle, nodeId, timeout, node);
    return clusterNode.read(node.view, 0);
  }

  clusterNodeGetAsync(invocation: bigint, nodeId: number): void {
    return this.caller.ask('ClusterNodeGetAsync', this.handle, invocation, nodeId);
  }

  protected called(which: string, first: bigint, second: bigint, third: bigint): void {
    const { clusterNodeGet, clusterTrack } = this.callbacks;
    if (which === NODE_GET) clusterNodeGet!(first, errorOf(third) ? undefined : pointed(clusterNode, second), errorOf(third));
    if (which !== TRACK) return;
    const { viewNumber, numberOfItems, notification: entries } = pointed(buffer, first)!;
    const shown = { viewNumber, numberOfItems, notification: entriesAt(notification, entries, numberOfItems) };
    clusterTrack!(shown, Number(BigInt.asUintN(32, second)), errorOf(third));
  }
}

const NODE_GET = 'callback_3_0';
const TRACK = 'callback_3_1';

/** libSaClm. */
export class CClmLibrary extends CLibrary<ClmCallbacks, CClm> {
  constructor(bindings: LibraryBindings) {
    super('saClm', [['clusterNodeGet', NODE_GET], ['clusterTrack', TRACK]], bindings);
  }

  protected create(session: CSession<ClmCallbacks>): CClm {
    return new CClm(session);
  }
}
