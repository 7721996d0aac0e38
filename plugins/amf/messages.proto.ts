// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

/** Registers or unregisters a component. */
export interface Registration {
  component: string;
  /** For a proxied component: its proxy. */
  proxy: string;
  /** The component that the process was started as; empty: AMF did not start it. */
  process: string;
  /** As in openais: each CSI gets its own callback, which names it. */
  namedWork: boolean;
}

export const Registration = codec('Registration', writeRegistration, readRegistration, false);

function writeRegistration(writer: protobuf.Writer, message: Registration): void {
  if (message.component !== '') writer.uint32(10).string(message.component);
  if (message.proxy !== '') writer.uint32(18).string(message.proxy);
  if (message.process !== '') writer.uint32(26).string(message.process);
  if (message.namedWork !== false) writer.uint32(32).bool(message.namedWork);
}

function readRegistration(reader: protobuf.Reader, length: number): Registration {
  const end = reader.pos + length;
  const message: Registration = {
    component: '',
    proxy: '',
    process: '',
    namedWork: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.component = reader.string();
        break;
      case 18:
        message.proxy = reader.string();
        break;
      case 26:
        message.process = reader.string();
        break;
      case 32:
        message.namedWork = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A component has responded to a callback, or has finished quiescing. */
export interface Answer {
  invocation: number;
  ok: boolean;
}

export const Answer = codec('Answer', writeAnswer, readAnswer, false);

function writeAnswer(writer: protobuf.Writer, message: Answer): void {
  if (message.invocation !== 0) writer.uint32(8).uint64(whole(message.invocation));
  if (message.ok !== false) writer.uint32(16).bool(message.ok);
}

function readAnswer(reader: protobuf.Reader, length: number): Answer {
  const end = reader.pos + length;
  const message: Answer = {
    invocation: 0,
    ok: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.invocation = whole(reader.uint64());
        break;
      case 16:
        message.ok = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ErrorReport {
  component: string;
  /** SaAmfRecommendedRecoveryT. */
  recovery: number;
  cause: string;
  /** The incarnation of the component that failed; missing: the current one. */
  life?: number;
}

export const ErrorReport = codec('ErrorReport', writeErrorReport, readErrorReport, false);

function writeErrorReport(writer: protobuf.Writer, message: ErrorReport): void {
  if (message.component !== '') writer.uint32(10).string(message.component);
  if (message.recovery !== 0) writer.uint32(16).uint32(message.recovery);
  if (message.cause !== '') writer.uint32(26).string(message.cause);
  if (message.life !== undefined) writer.uint32(32).uint64(whole(message.life));
}

function readErrorReport(reader: protobuf.Reader, length: number): ErrorReport {
  const end = reader.pos + length;
  const message: ErrorReport = {
    component: '',
    recovery: 0,
    cause: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.component = reader.string();
        break;
      case 16:
        message.recovery = reader.uint32();
        break;
      case 26:
        message.cause = reader.string();
        break;
      case 32:
        message.life = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ComponentName {
  component: string;
}

export const ComponentName = codec('ComponentName', writeComponentName, readComponentName, false);

function writeComponentName(writer: protobuf.Writer, message: ComponentName): void {
  if (message.component !== '') writer.uint32(10).string(message.component);
}

function readComponentName(reader: protobuf.Reader, length: number): ComponentName {
  const end = reader.pos + length;
  const message: ComponentName = {
    component: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.component = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface AdminRequest {
  /** SaAmfAdminOperationIdT. */
  operation: number;
  name: string;
}

export const AdminRequest = codec('AdminRequest', writeAdminRequest, readAdminRequest, false);

function writeAdminRequest(writer: protobuf.Writer, message: AdminRequest): void {
  if (message.operation !== 0) writer.uint32(8).uint32(message.operation);
  if (message.name !== '') writer.uint32(18).string(message.name);
}

function readAdminRequest(reader: protobuf.Reader, length: number): AdminRequest {
  const end = reader.pos + length;
  const message: AdminRequest = {
    operation: 0,
    name: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.operation = reader.uint32();
        break;
      case 18:
        message.name = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Progress {
  done: boolean;
}

export const Progress = codec('Progress', writeProgress, readProgress, false);

function writeProgress(writer: protobuf.Writer, message: Progress): void {
  if (message.done !== false) writer.uint32(8).bool(message.done);
}

function readProgress(reader: protobuf.Reader, length: number): Progress {
  const end = reader.pos + length;
  const message: Progress = {
    done: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.done = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A configuration in any of its formats. */
export interface ConfigurationText {
  /** For error messages. */
  file: string;
  text: string;
}

export const ConfigurationText = codec('ConfigurationText', writeConfigurationText, readConfigurationText, false);

function writeConfigurationText(writer: protobuf.Writer, message: ConfigurationText): void {
  if (message.file !== '') writer.uint32(10).string(message.file);
  if (message.text !== '') writer.uint32(18).string(message.text);
}

function readConfigurationText(reader: protobuf.Reader, length: number): ConfigurationText {
  const end = reader.pos + length;
  const message: ConfigurationText = {
    file: '',
    text: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.file = reader.string();
        break;
      case 18:
        message.text = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A node has parsed a configuration that was delivered. */
export interface Checked {
  id: number;
  /** Empty: it can be used. */
  problem: string;
  /** The cause is on the node, not in the file. */
  isTemporary: boolean;
}

export const Checked = codec('Checked', writeChecked, readChecked, false);

function writeChecked(writer: protobuf.Writer, message: Checked): void {
  if (message.id !== 0) writer.uint32(8).uint64(whole(message.id));
  if (message.problem !== '') writer.uint32(18).string(message.problem);
  if (message.isTemporary !== false) writer.uint32(24).bool(message.isTemporary);
}

function readChecked(reader: protobuf.Reader, length: number): Checked {
  const end = reader.pos + length;
  const message: Checked = {
    id: 0,
    problem: '',
    isTemporary: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.id = whole(reader.uint64());
        break;
      case 18:
        message.problem = reader.string();
        break;
      case 24:
        message.isTemporary = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The planned changes, one per line. */
export interface Plan {
  lines: string[];
}

export const Plan = codec('Plan', writePlan, readPlan, false);

function writePlan(writer: protobuf.Writer, message: Plan): void {
  for (const one of message.lines) writer.uint32(10).string(one);
}

function readPlan(reader: protobuf.Reader, length: number): Plan {
  const end = reader.pos + length;
  const message: Plan = {
    lines: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.lines.push(reader.string());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A node starts or stops being eligible to run components. */
export interface Serving {
  on: boolean;
  /** Changes each time the node starts over with nothing running. */
  life: number;
}

export const Serving = codec('Serving', writeServing, readServing, false);

function writeServing(writer: protobuf.Writer, message: Serving): void {
  if (message.on !== false) writer.uint32(8).bool(message.on);
  if (message.life !== 0) writer.uint32(16).uint32(message.life);
}

function readServing(reader: protobuf.Reader, length: number): Serving {
  const end = reader.pos + length;
  const message: Serving = {
    on: false,
    life: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.on = reader.bool();
        break;
      case 16:
        message.life = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A node's results since its previous report. */
export interface Reports {
  reports: Report[];
  /** Earlier releases ignore it. */
  leftovers?: LeftoverReport;
}

export const Reports = codec('Reports', writeReports, readReports, false);

function writeReports(writer: protobuf.Writer, message: Reports): void {
  for (const one of message.reports) nested(writer.uint32(10), one, writeReport);
  if (message.leftovers !== undefined) nested(writer.uint32(18), message.leftovers, writeLeftoverReport);
}

function readReports(reader: protobuf.Reader, length: number): Reports {
  const end = reader.pos + length;
  const message: Reports = {
    reports: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.reports.push(readReport(reader, reader.uint32()));
        break;
      case 18:
        message.leftovers = readLeftoverReport(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The components that a node may have active outside its assignments. */
export interface LeftoverReport {
  /** The SGs that have to wait. */
  groups: string[];
  /** The components whose stop has failed. */
  failed: string[];
  /** The SGs are not known yet. */
  isPartial: boolean;
}

export const LeftoverReport = codec('LeftoverReport', writeLeftoverReport, readLeftoverReport, false);

function writeLeftoverReport(writer: protobuf.Writer, message: LeftoverReport): void {
  for (const one of message.groups) writer.uint32(10).string(one);
  for (const one of message.failed) writer.uint32(18).string(one);
  if (message.isPartial !== false) writer.uint32(24).bool(message.isPartial);
}

function readLeftoverReport(reader: protobuf.Reader, length: number): LeftoverReport {
  const end = reader.pos + length;
  const message: LeftoverReport = {
    groups: [],
    failed: [],
    isPartial: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.groups.push(reader.string());
        break;
      case 18:
        message.failed.push(reader.string());
        break;
      case 24:
        message.isPartial = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The result of an order. */
export interface Report {
  component: string;
  order: number;
  ok: boolean;
  cause: string;
  /** A start that was backing off never began, and is no longer wanted. */
  cancelled: boolean;
  /** A cleanup has failed, but the node has neither started nor found the component. */
  ineligible: boolean;
}

export const Report = codec('Report', writeReport, readReport, false);

function writeReport(writer: protobuf.Writer, message: Report): void {
  if (message.component !== '') writer.uint32(10).string(message.component);
  if (message.order !== 0) writer.uint32(16).uint64(whole(message.order));
  if (message.ok !== false) writer.uint32(24).bool(message.ok);
  if (message.cause !== '') writer.uint32(34).string(message.cause);
  if (message.cancelled !== false) writer.uint32(40).bool(message.cancelled);
  if (message.ineligible !== false) writer.uint32(48).bool(message.ineligible);
}

function readReport(reader: protobuf.Reader, length: number): Report {
  const end = reader.pos + length;
  const message: Report = {
    component: '',
    order: 0,
    ok: false,
    cause: '',
    cancelled: false,
    ineligible: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.component = reader.string();
        break;
      case 16:
        message.order = whole(reader.uint64());
        break;
      case 24:
        message.ok = reader.bool();
        break;
      case 34:
        message.cause = reader.string();
        break;
      case 40:
        message.cancelled = reader.bool();
        break;
      case 48:
        message.ineligible = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface HealthCheck {
  component: string;
  key: Uint8Array;
  /** SaAmfHealthcheckInvocationT. */
  invocation: number;
  /** SaAmfRecommendedRecoveryT. */
  recovery: number;
  /** In a confirmation: the component is healthy. */
  ok: boolean;
}

export const HealthCheck = codec('HealthCheck', writeHealthCheck, readHealthCheck, true);

function writeHealthCheck(writer: protobuf.Writer, message: HealthCheck): void {
  if (message.component !== '') writer.uint32(10).string(message.component);
  unlessEmpty(writer, 18, toBytes(message.key, 'HealthCheck.key'));
  if (message.invocation !== 0) writer.uint32(24).uint32(message.invocation);
  if (message.recovery !== 0) writer.uint32(32).uint32(message.recovery);
  if (message.ok !== false) writer.uint32(40).bool(message.ok);
}

function readHealthCheck(reader: protobuf.Reader, length: number): HealthCheck {
  const end = reader.pos + length;
  const message: HealthCheck = {
    component: '',
    key: noBytes,
    invocation: 0,
    recovery: 0,
    ok: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.component = reader.string();
        break;
      case 18:
        message.key = bytesOf(reader);
        break;
      case 24:
        message.invocation = reader.uint32();
        break;
      case 32:
        message.recovery = reader.uint32();
        break;
      case 40:
        message.ok = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Monitor {
  component: string;
  pid: number;
  depth: number;
  /** SaAmfPmErrorsT. */
  errors: number;
  /** SaAmfRecommendedRecoveryT. */
  recovery: number;
  /** SaAmfPmStopQualifierT. */
  qualifier: number;
}

export const Monitor = codec('Monitor', writeMonitor, readMonitor, false);

function writeMonitor(writer: protobuf.Writer, message: Monitor): void {
  if (message.component !== '') writer.uint32(10).string(message.component);
  if (message.pid !== 0) writer.uint32(16).sint64(whole(message.pid));
  if (message.depth !== 0) writer.uint32(24).sint32(message.depth);
  if (message.errors !== 0) writer.uint32(32).uint32(message.errors);
  if (message.recovery !== 0) writer.uint32(40).uint32(message.recovery);
  if (message.qualifier !== 0) writer.uint32(48).uint32(message.qualifier);
}

function readMonitor(reader: protobuf.Reader, length: number): Monitor {
  const end = reader.pos + length;
  const message: Monitor = {
    component: '',
    pid: 0,
    depth: 0,
    errors: 0,
    recovery: 0,
    qualifier: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.component = reader.string();
        break;
      case 16:
        message.pid = whole(reader.sint64());
        break;
      case 24:
        message.depth = reader.sint32();
        break;
      case 32:
        message.errors = reader.uint32();
        break;
      case 40:
        message.recovery = reader.uint32();
        break;
      case 48:
        message.qualifier = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface StateRequest {
  component: string;
  work: string;
}

export const StateRequest = codec('StateRequest', writeStateRequest, readStateRequest, false);

function writeStateRequest(writer: protobuf.Writer, message: StateRequest): void {
  if (message.component !== '') writer.uint32(10).string(message.component);
  if (message.work !== '') writer.uint32(18).string(message.work);
}

function readStateRequest(reader: protobuf.Reader, length: number): StateRequest {
  const end = reader.pos + length;
  const message: StateRequest = {
    component: '',
    work: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.component = reader.string();
        break;
      case 18:
        message.work = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface StateReply {
  /** SaAmfHAStateT. */
  ha: number;
}

export const StateReply = codec('StateReply', writeStateReply, readStateReply, false);

function writeStateReply(writer: protobuf.Writer, message: StateReply): void {
  if (message.ha !== 0) writer.uint32(8).uint32(message.ha);
}

function readStateReply(reader: protobuf.Reader, length: number): StateReply {
  const end = reader.pos + length;
  const message: StateReply = {
    ha: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.ha = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface TrackRequest {
  work: string;
  /** Subscribes to changes. */
  changes: boolean;
}

export const TrackRequest = codec('TrackRequest', writeTrackRequest, readTrackRequest, false);

function writeTrackRequest(writer: protobuf.Writer, message: TrackRequest): void {
  if (message.work !== '') writer.uint32(10).string(message.work);
  if (message.changes !== false) writer.uint32(16).bool(message.changes);
}

function readTrackRequest(reader: protobuf.Reader, length: number): TrackRequest {
  const end = reader.pos + length;
  const message: TrackRequest = {
    work: '',
    changes: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.work = reader.string();
        break;
      case 16:
        message.changes = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Member {
  component: string;
  ha: number;
  rank: number;
}

export const Member = codec('Member', writeMember, readMember, false);

function writeMember(writer: protobuf.Writer, message: Member): void {
  if (message.component !== '') writer.uint32(10).string(message.component);
  if (message.ha !== 0) writer.uint32(16).uint32(message.ha);
  if (message.rank !== 0) writer.uint32(24).uint32(message.rank);
}

function readMember(reader: protobuf.Reader, length: number): Member {
  const end = reader.pos + length;
  const message: Member = {
    component: '',
    ha: 0,
    rank: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.component = reader.string();
        break;
      case 16:
        message.ha = reader.uint32();
        break;
      case 24:
        message.rank = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Notice 2, and the reply to "track": the components that a CSI is assigned to. */
export interface ProtectionGroup {
  work: string;
  members: Member[];
}

export const ProtectionGroup = codec('ProtectionGroup', writeProtectionGroup, readProtectionGroup, false);

function writeProtectionGroup(writer: protobuf.Writer, message: ProtectionGroup): void {
  if (message.work !== '') writer.uint32(10).string(message.work);
  for (const one of message.members) nested(writer.uint32(18), one, writeMember);
}

function readProtectionGroup(reader: protobuf.Reader, length: number): ProtectionGroup {
  const end = reader.pos + length;
  const message: ProtectionGroup = {
    work: '',
    members: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.work = reader.string();
        break;
      case 18:
        message.members.push(readMember(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** AmfTree as JSON. */
export interface Tree {
  json: string;
}

export const Tree = codec('Tree', writeTree, readTree, false);

function writeTree(writer: protobuf.Writer, message: Tree): void {
  if (message.json !== '') writer.uint32(10).string(message.json);
}

function readTree(reader: protobuf.Reader, length: number): Tree {
  const end = reader.pos + length;
  const message: Tree = {
    json: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.json = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Attribute {
  name: string;
  value: string;
}

export const Attribute = codec('Attribute', writeAttribute, readAttribute, false);

function writeAttribute(writer: protobuf.Writer, message: Attribute): void {
  if (message.name !== '') writer.uint32(10).string(message.name);
  if (message.value !== '') writer.uint32(18).string(message.value);
}

function readAttribute(reader: protobuf.Reader, length: number): Attribute {
  const end = reader.pos + length;
  const message: Attribute = {
    name: '',
    value: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = reader.string();
        break;
      case 18:
        message.value = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Notice 1: a callback to a component. */
export interface Callback {
  /** See CallbackKind. */
  kind: number;
  invocation: number;
  component: string;
  /** The health check key. */
  key: Uint8Array;
  /** SaAmfHAStateT. */
  ha: number;
  /** SaAmfCSIFlagsT. */
  flags: number;
  /** The CSI; empty: all CSIs. */
  work: string;
  attributes: Attribute[];
  /** SaAmfCSITransitionDescriptorT. */
  transition: number;
  /** The current or previous active component. */
  active: string;
  rank: number;
}

export const Callback = codec('Callback', writeCallback, readCallback, true);

function writeCallback(writer: protobuf.Writer, message: Callback): void {
  if (message.kind !== 0) writer.uint32(8).uint32(message.kind);
  if (message.invocation !== 0) writer.uint32(16).uint64(whole(message.invocation));
  if (message.component !== '') writer.uint32(26).string(message.component);
  unlessEmpty(writer, 34, toBytes(message.key, 'Callback.key'));
  if (message.ha !== 0) writer.uint32(40).uint32(message.ha);
  if (message.flags !== 0) writer.uint32(48).uint32(message.flags);
  if (message.work !== '') writer.uint32(58).string(message.work);
  for (const one of message.attributes) nested(writer.uint32(66), one, writeAttribute);
  if (message.transition !== 0) writer.uint32(72).uint32(message.transition);
  if (message.active !== '') writer.uint32(82).string(message.active);
  if (message.rank !== 0) writer.uint32(88).uint32(message.rank);
}

function readCallback(reader: protobuf.Reader, length: number): Callback {
  const end = reader.pos + length;
  const message: Callback = {
    kind: 0,
    invocation: 0,
    component: '',
    key: noBytes,
    ha: 0,
    flags: 0,
    work: '',
    attributes: [],
    transition: 0,
    active: '',
    rank: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.kind = reader.uint32();
        break;
      case 16:
        message.invocation = whole(reader.uint64());
        break;
      case 26:
        message.component = reader.string();
        break;
      case 34:
        message.key = bytesOf(reader);
        break;
      case 40:
        message.ha = reader.uint32();
        break;
      case 48:
        message.flags = reader.uint32();
        break;
      case 58:
        message.work = reader.string();
        break;
      case 66:
        message.attributes.push(readAttribute(reader, reader.uint32()));
        break;
      case 72:
        message.transition = reader.uint32();
        break;
      case 82:
        message.active = reader.string();
        break;
      case 88:
        message.rank = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Notice 3, to subscribers: a log line. */
export interface Change {
  severity: string;
  text: string;
}

export const Change = codec('Change', writeChange, readChange, false);

function writeChange(writer: protobuf.Writer, message: Change): void {
  if (message.severity !== '') writer.uint32(10).string(message.severity);
  if (message.text !== '') writer.uint32(18).string(message.text);
}

function readChange(reader: protobuf.Reader, length: number): Change {
  const end = reader.pos + length;
  const message: Change = {
    severity: '',
    text: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.severity = reader.string();
        break;
      case 18:
        message.text = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A lost node has been fenced. */
export interface Fenced {
  node: number;
  /** It is void on another ring, where the node may have been back. */
  ring: string;
  /** It was not fenced: it has left gracefully before its first report. */
  hasLeft: boolean;
}

export const Fenced = codec('Fenced', writeFenced, readFenced, false);

function writeFenced(writer: protobuf.Writer, message: Fenced): void {
  if (message.node !== 0) writer.uint32(8).uint32(message.node);
  if (message.ring !== '') writer.uint32(18).string(message.ring);
  if (message.hasLeft !== false) writer.uint32(24).bool(message.hasLeft);
}

function readFenced(reader: protobuf.Reader, length: number): Fenced {
  const end = reader.pos + length;
  const message: Fenced = {
    node: 0,
    ring: '',
    hasLeft: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.node = reader.uint32();
        break;
      case 18:
        message.ring = reader.string();
        break;
      case 24:
        message.hasLeft = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

function nested<T>(writer: protobuf.Writer, message: T, write: (writer: protobuf.Writer, message: T) => void): void {
  writer.fork();
  write(writer, message);
  writer.ldelim();
}

/** A 64-bit integer as a number. */
function whole(value: number | { low: number; high: number; unsigned: boolean }): number {
  const number =
    typeof value === 'number'
      ? value
      : (value.unsigned ? value.high >>> 0 : value.high) * 4294967296 + (value.low >>> 0);
  if (!Number.isSafeInteger(number)) throw new RangeError(`${number} is not an integer below 2^53`);
  return number;
}

function bytesOf(reader: protobuf.Reader): Uint8Array {
  const bytes = reader.bytes();
  return bytes.length === 0 ? noBytes : bytes;
}

function unlessEmpty(writer: protobuf.Writer, tag: number, bytes: Uint8Array): void {
  if (bytes.length > 0) writer.uint32(tag).bytes(bytes);
}

/** Binary data is not copied, and a string is encoded as UTF-8. */
function toBytes(value: unknown, what: string): Uint8Array {
  if (value instanceof Uint8Array) return value;
  if (typeof value === 'string') return new TextEncoder().encode(value);
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  const type = Object.prototype.toString.call(value).slice(8, -1);
  if (type.endsWith('ArrayBuffer')) return new Uint8Array(value as ArrayBuffer);
  throw new TypeError(`${what} must be a string, an ArrayBuffer or a view such as a Uint8Array, not ${type}`);
}

const noBytes = new Uint8Array(0);

interface Codec<T> {
  encode(message: T): Uint8Array;
  /** Copies bytes fields, so the caller may keep them. */
  decode(bytes: Uint8Array): T;
  /** Returns bytes fields as views of the input. */
  view(bytes: Uint8Array): T;
}

function codec<T>(
  name: string,
  write: (writer: protobuf.Writer, message: T) => void,
  read: (reader: protobuf.Reader, length: number) => T,
  holdsBytes: boolean,
): Codec<T> {
  return {
    encode: (message) => {
      const writer = protobuf.Writer.create();
      write(writer, message);
      return writer.finish();
    },
    // Copy the input once: many small allocations cost the garbage collector more than one large one.
    decode: (bytes) => decoded(name, holdsBytes ? new Uint8Array(toBytes(bytes, name)) : bytes, read),
    view: (bytes) => decoded(name, bytes, read),
  };
}

function decoded<T>(name: string, given: Uint8Array, read: (reader: protobuf.Reader, length: number) => T): T {
  const bytes = toBytes(given, name);
  // Views of a Buffer would be Buffers, whose `slice` does not copy.
  const plain =
    bytes.constructor === Uint8Array ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  try {
    return read(protobuf.Reader.create(plain), plain.length);
  } catch (error) {
    const malformed = new Error(`malformed ${name}: ${error instanceof Error ? error.message : String(error)}`);
    malformed.name = 'MalformedMessage';
    throw malformed;
  }
}
