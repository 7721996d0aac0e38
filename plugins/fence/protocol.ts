import { Nothing, SERVICE_IDS, local, notice, ordered } from 'chorale/sdk/library';
import {
  Begin,
  Confirm,
  Expired,
  FenceRequest,
  Json,
  Membership,
  Monitored,
  Name,
  NodeOnRing,
  NodeRequest,
  Override,
  Result,
} from './messages.proto.js';

export const SERVICE = { id: SERVICE_IDS.fence, name: 'fence' } as const;

/** Operations that only nodes send. */
export const NodeOperations = {
  confirm: ordered(0, Confirm, Nothing),
  begin: ordered(1, Begin, Nothing),
  result: ordered(2, Result, Nothing),
  demand: ordered(3, NodeOnRing, Nothing),
  /** Safe, because the sender disarms its watchdog on delivery. */
  membership: ordered(4, Membership, Nothing, { safe: true }),
  /** The sender has been fenced, and nothing of it runs. Safe, because it may take work on delivery. */
  readmit: ordered(5, Nothing, Nothing, { safe: true }),
  monitored: ordered(6, Monitored, Nothing),
  expired: ordered(7, Expired, Nothing),
  /** fence_node has fenced the node. */
  external: ordered(8, NodeOnRing, Nothing),
  /** From fence_ack_manual. */
  override: ordered(9, Override, Nothing),
} as const;

export const Operations = {
  /** Answered when the node is fenced, or the next attempt has failed. */
  fence: ordered(16, FenceRequest, Nothing),
  acknowledge: ordered(17, NodeRequest, Nothing),
  /** FenceStatus. */
  status: local(18, Nothing, Json),
  /** FenceEvent[]. */
  history: local(19, Nothing, Json),
  follow: local(20, Nothing, Nothing),
  unfence: local(21, Name, Nothing),
  /** PortStatus[] of the named node. */
  check: local(22, Name, Json),
  /** Port[] of the named device. */
  ports: local(23, Name, Json),
  /** This node's membership of the fence domain, for fence_tool. */
  join: local(24, Nothing, Nothing),
  leave: local(25, Nothing, Nothing),
} as const;

/** A FenceEvent, to followers. */
export const event = notice(1, Json);
