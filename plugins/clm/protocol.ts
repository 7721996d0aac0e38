import { SERVICE_IDS, Nothing, local, notice } from 'chorale/sdk/library';
import { Member, NodeRequest, TrackRequest, Transition, View } from './messages.proto.js';

/** The id routes the service's messages on the ring, and clients connect by the name. */
export const SERVICE = { id: SERVICE_IDS.clm, name: 'clm' } as const;

/**
 * Each operation has a number, and the codecs of its request and its reply. No client can change the view, so all are `local`: the
 * client's own node answers. An operation that changes a state must be `ordered`, so that every node applies it.
 */
export const Operations = {
  track: local(0, TrackRequest, View),
  trackStop: local(1, Nothing, Nothing),
  nodeGet: local(2, NodeRequest, Member),
} as const;

/** Sent to tracking clients once per membership transition. */
export const transition = notice(1, Transition);

/** SA_CLM_LOCAL_NODE_ID. */
export const LOCAL_NODE_ID = 0xffff_ffff;

/** SaClmClusterChangesT, without SA_CLM_NODE_. */
export const ClusterChange = { NO_CHANGE: 1, JOINED: 2, LEFT: 3, RECONFIGURED: 4 } as const;
export type ClusterChange = (typeof ClusterChange)[keyof typeof ClusterChange];

/** SaClmNodeAddressFamilyT, without SA_CLM_; 0: the node has no such address. */
export const AddressFamily = { NONE: 0, AF_INET: 1, AF_INET6: 2 } as const;
export type AddressFamily = (typeof AddressFamily)[keyof typeof AddressFamily];
