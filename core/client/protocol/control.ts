/** The name clients connect to. */
export const CONTROL_SERVICE = 'control';
/** Serves the overview's `RingsView`, also to users who may not use the control service. */
export const RINGS_SERVICE = 'rings';

/** Request ids; a response has the id of its request. Bodies are in control.proto. */
export const ControlRequest = {
  /** StatusReply. */
  STATUS: 0,
  /** DumpReply. */
  DUMP: 1,
  /** TextReply, as for all that follow. */
  RELOAD: 2,
  /** LoadRequest. */
  LOAD: 3,
  /** ServiceRequest. */
  UNLOAD: 4,
  /** ServiceRequest. */
  RESTART: 5,
  /** LeaveRequest. */
  LEAVE: 6,
  /** OverviewReply. */
  OVERVIEW: 7,
  /** LogRequest; LogReply. */
  LOG: 8,
  /** ListsRequest; a TextReply with the JSON of the ListViews. */
  LISTS: 9,
  /** A `ManageRequest` (management.ts) as JSON in a TextReply, and its reply likewise. */
  MANAGE: 12,
  /** A `RotationRequest` and its reply, as for MANAGE. */
  ROTATE_KEY: 24,
  /** A `MaintenanceRequest` (maintenance.ts) and its reply, as for MANAGE. */
  MAINTAIN: 30,
  /** A `DeploymentRequest` (deployment.ts) and its reply, as for MANAGE. */
  DEPLOY: 32,
  /** AcceptLossRequest; TextReply. */
  ACCEPT_LOSS: 13,
  /** AcknowledgeRequest; TextReply. */
  ACKNOWLEDGE: 14,
  /** SkipRequest; TextReply. */
  SKIP: 20,
  /** RepairRequest; TextReply. */
  REPAIR: 21,
  /** DurableStateRequest; TextReply: DurableState as JSON. */
  DURABLE_STATE: 10,
  /** TextReply: `DurableState.identity`, also without quorum. */
  STATE_DIR: 11,
  /** LongResponse; the next bytes of that response. */
  PART: 31,
} as const;

/** Where a node keeps its durable state, and how far the log of each service must reach to have all acknowledged changes. */
export interface DurableState {
  readonly nodeId: number;
  readonly stateDir: string;
  /** Its device and inode: the path may mean another directory outside the daemon's container. */
  readonly identity: string;
  readonly services: readonly { readonly service: string; readonly index: number }[];
  /** The services that have no current state on this node. */
  readonly missing?: readonly { readonly service: string; readonly reason: string }[];
}
