import type { MessageView } from '../../base/message-view.js';
import type { Guarantee } from '../../base/ring.js';
import type { RequestPostponed } from '../../host/contract/client-handling.js';
import type { Hold } from './hold-message.js';
import type { Membership } from './membership.js';
import type { DeliveredMessage, OutsideNodes } from './outside.js';
import type { Group } from './processes.js';

/** The service that orders the groups which span rings. CPG keeps their connections and member lists, and sends nothing for them. */
export interface WideGroups {
  isWide(name: Uint8Array): boolean;
  /** Whether a program may multicast now. If not, throwing `full` holds its request until it may. */
  readonly hasRoom: boolean;
  readonly full: RequestPostponed;
  /** Whether there is room beyond that, for a program that has exited and cannot wait. */
  readonly hasReserve: boolean;
  /** Returns a cs_error. */
  join(group: Group, pid: number): number;
  leave(group: Group, pid: number, reason: number): void;
  /** Copies the data. */
  multicast(group: Group, pid: number, data: Uint8Array, guarantee: Guarantee, part?: DeliveredMessage['part']): void;
  /** Sends a hold to all rings. Every member of this ring is given a satellite's hold. */
  hold(group: Group, hold: Hold, isFromSatellite: boolean): void;
  /** Takes a satellite's CPG message for a wide group, which this ring has ordered. */
  relay(fn: number, message: MessageView, satellite: number): void;
  /** A node uses a group as a local one. Returns whether it is wide, in which case that node's processes are ignored. */
  keepsOut(name: Uint8Array, nodeId: number): boolean;
}

/** The wide service's access to CPG. */
export interface WideAccess {
  readonly membership: Membership;
  deliver(message: DeliveredMessage): void;
  held(group: Group, hold: Hold): void;
  readonly cohortIs: OutsideNodes['cohortIs'];
}
