import { SERVICE_IDS, Nothing, local, notice, ordered } from 'chorale/sdk/library';
import {
  AdminRequest,
  Answer,
  ApplicationName,
  Callback,
  Change,
  Changes,
  Checked,
  ComponentName,
  ConfigurationText,
  Departing,
  Editable,
  ErrorReport,
  Events,
  Fenced,
  Findings,
  Freeze,
  HealthCheck,
  Inspect,
  Inspected,
  Monitor,
  Move,
  Outcome,
  Plan,
  ProbeResults,
  Progress,
  ProtectionGroup,
  Registration,
  Reports,
  Restore,
  Serving,
  StateReply,
  StateRequest,
  TrackRequest,
  Tree,
  TrialStates,
} from './messages.proto.js';

export const SERVICE = { id: SERVICE_IDS.amf, name: 'amf' } as const;

/** The requests of clients, and the messages between nodes. */
export const Operations = {
  register: ordered(0, Registration, Nothing),
  unregister: ordered(1, Registration, Nothing),
  respond: ordered(2, Answer, Nothing),
  quiescingComplete: ordered(3, Answer, Nothing),
  errorReport: ordered(4, ErrorReport, Nothing),
  errorClear: ordered(5, ComponentName, Nothing),
  administer: ordered(6, AdminRequest, Outcome),
  configure: ordered(7, ConfigurationText, Plan),
  // Sent only by nodes.
  serving: ordered(8, Serving, Nothing),
  reported: ordered(9, Reports, Nothing),
  failed: ordered(10, ErrorReport, Nothing),
  late: ordered(11, Answer, Nothing),
  // Answered by the client's own node.
  healthcheckStart: local(12, HealthCheck, Nothing),
  healthcheckConfirm: local(13, HealthCheck, Nothing),
  healthcheckStop: local(14, HealthCheck, Nothing),
  healthcheckAnswer: local(15, Answer, Nothing),
  pmStart: local(16, Monitor, Nothing),
  pmStop: local(17, Monitor, Nothing),
  haStateGet: local(18, StateRequest, StateReply),
  track: local(19, TrackRequest, ProtectionGroup),
  trackStop: local(20, TrackRequest, Nothing),
  tree: local(21, Nothing, Tree),
  progress: local(22, AdminRequest, Progress),
  preview: local(23, ConfigurationText, Plan),
  follow: local(24, Nothing, Nothing),
  // Only nodes send these three.
  checked: ordered(25, Checked, Nothing),
  fenced: ordered(26, Fenced, Nothing),
  departing: ordered(27, Departing, Nothing),
  editable: local(28, Nothing, Editable),
  settled: local(29, ApplicationName, Progress),
  move: ordered(30, Move, Nothing),
  inspect: ordered(31, Inspect, Findings),
  // Only nodes send these two.
  inspected: ordered(32, Inspected, Nothing),
  restore: ordered(33, Restore, Nothing),
  trials: local(34, Nothing, TrialStates),
  // Sent only by nodes.
  probed: ordered(35, ProbeResults, Nothing),
  history: local(50, Nothing, Events),
  // Under the rule `commonPolicy`.
  freeze: ordered(51, Freeze, Outcome),
  changes: local(60, Nothing, Changes),
} as const;

export const callback = notice(1, Callback);
export const protectionGroup = notice(2, ProtectionGroup);
export const change = notice(3, Change);

export const CallbackKind = {
  HEALTHCHECK: 1,
  TERMINATE: 2,
  CSI_SET: 3,
  CSI_REMOVE: 4,
  PROXIED_INSTANTIATE: 5,
  PROXIED_CLEANUP: 6,
} as const;
export type CallbackKind = (typeof CallbackKind)[keyof typeof CallbackKind];

/** Invocations from this value on belong to health checks, which the client's own node issues and handles. */
export const FIRST_OWN_INVOCATION = 2 ** 48;
