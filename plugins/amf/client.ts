import {
  AisHandle,
  AisLibrary,
  B_01_01,
  SaError,
  checkBuffer,
  daemonBindings,
  fillBuffer,
  invalid,
  nameBytes,
  nameText,
  readTrackFlags,
  type LibraryOptions,
  type SaName,
  type SaTime,
  type Session,
  type TrackBuffer,
  type TrackMode,
} from 'chorale/sdk/library';
import { parseText } from './configuration/parse-task.js';
import type { Callback, HealthCheck, Member, ProtectionGroup } from './messages.proto.js';
import type { AmfTree } from './model/tree.js';
import {
  CallbackKind,
  FIRST_OWN_INVOCATION,
  Operations,
  SERVICE,
  callback,
  change,
  protectionGroup,
} from './protocol.js';
import {
  GroupChange,
  HealthCheckInvocation,
  HaState,
  PmErrors,
  PmStopQualifier,
  RecommendedRecovery,
  type AdminOperation,
  type CsiFlags,
  type Transition,
} from './states.js';

export { DispatchFlags, TrackFlags } from 'chorale/sdk/library';
export type { AmfTree } from './model/tree.js';
export {
  AdminOperation,
  CsiFlags,
  GroupChange,
  HaState,
  HealthCheckInvocation,
  PmErrors,
  PmStopQualifier,
  RecommendedRecovery,
  Transition,
} from './states.js';

/** Longest SaAmfHealthcheckKeyT. */
export const SA_AMF_HEALTHCHECK_KEY_MAX = 32;
/** The environment variable that passes a component's name to its processes. */
const NAME_VARIABLE = 'SA_AMF_COMPONENT_NAME';

/** SaAmfCSIDescriptorT. */
export interface CsiDescriptor {
  readonly csiFlags: CsiFlags;
  /** Undefined with TARGET_ALL, which means all CSIs of the component. */
  readonly csiName: string | undefined;
  /** For ACTIVE: the component that was, or still is, active. For STANDBY: the active component. */
  readonly activeCompName: string;
  /** Only for ACTIVE. */
  readonly transitionDescriptor: Transition | undefined;
  /** Only for STANDBY: rank 1 takes over first. */
  readonly standbyRank: number;
  /** One entry for each value of each attribute. */
  readonly csiAttr: readonly { readonly name: string; readonly value: string }[];
}

/** SaAmfProtectionGroupNotificationT. */
export interface ProtectionGroupNotification {
  readonly member: { readonly compName: string; readonly haState: HaState; readonly rank: number };
  readonly change: GroupChange;
}

/** SaAmfProtectionGroupNotificationBufferT. */
export type ProtectionGroupBuffer = TrackBuffer<ProtectionGroupNotification>;

/** SaAmfCallbacksT. A callback with an invocation must be answered with `response`. */
export interface AmfCallbacks {
  /** `SaAmfHealthcheckCallbackT`: check the component, and answer with `response`. */
  healthcheck(invocation: bigint, compName: string, healthcheckKey: string): void;
  /** `SaAmfComponentTerminateCallbackT`: release all resources, answer with `response`, and exit. */
  componentTerminate(invocation: bigint, compName: string): void;
  /** `SaAmfCSISetCallbackT`: take this HA state for the described CSIs, and answer with `response`. */
  csiSet(invocation: bigint, compName: string, haState: HaState, csiDescriptor: CsiDescriptor): void;
  /** `SaAmfCSIRemoveCallbackT`: give up this CSI, or all without a name, and answer with `response`. */
  csiRemove(invocation: bigint, compName: string, csiName: string | undefined, csiFlags: CsiFlags): void;
  /** `SaAmfProtectionGroupTrackCallbackT`: the members of a tracked CSI's protection group, or their changes. */
  protectionGroupTrack(
    csiName: string,
    buffer: ProtectionGroupBuffer,
    numberOfMembers: number,
    error: SaError | undefined,
  ): void;
  /** `SaAmfProxiedComponentInstantiateCallbackT`: start the proxied component, and answer with `response`. */
  proxiedComponentInstantiate(invocation: bigint, proxiedCompName: string): void;
  /** `SaAmfProxiedComponentCleanupCallbackT`: end the proxied component by force, and answer with `response`. */
  proxiedComponentCleanup(invocation: bigint, proxiedCompName: string): void;
  /** A Chorale extension: reports a state change or an error. See `follow`. */
  changed(severity: string, text: string): void;
}

/** The Availability Management Framework's library, B.01.01. `initialize` returns a handle. */
export class AmfLibrary extends AisLibrary<AmfCallbacks, Amf> {
  /**
   * `options` selects a daemon on this host, as for `connect`: `{ instance: 'a' }`, `{ path }`, or the default one. `componentName` is
   * the component that AMF started this process as, if any.
   */
  constructor(options: LibraryOptions = {}, componentName: string | undefined = process.env[NAME_VARIABLE]) {
    super(
      { service: SERVICE.name, versions: [B_01_01], create: (session) => new Amf(session, componentName) },
      daemonBindings(options),
    );
  }
}

interface Followed {
  readonly mode: TrackMode;
  members: readonly Member[];
}

/** A handle of the framework's library (SaAmfHandleT). Methods reject with an SaError. */
export class Amf extends AisHandle<AmfCallbacks> {
  /** By CSI. */
  private readonly groups = new Map<string, Followed>();

  constructor(
    session: Session<AmfCallbacks>,
    private readonly componentName: string | undefined,
  ) {
    super(session);
    this.onNotice(callback, (asked) => this.asked(asked));
    this.onNotice(protectionGroup, (group) => this.groupChanged(group));
    this.onNotice(change, ({ severity, text }) => this.queue(() => this.callbacks.changed?.(severity, text)));
  }

  /** saAmfComponentNameGet. Throws ERR_NOT_EXIST if AMF did not start this process. */
  componentNameGet(): string {
    this.check();
    if (this.componentName !== undefined) return this.componentName;
    throw new SaError('ERR_NOT_EXIST', `AMF has not started this process: ${NAME_VARIABLE} is not set`);
  }

  /**
   * saAmfComponentRegister: registers this process as the component, or as its proxy. ERR_INIT if a required callback is missing;
   * ERR_TRY_AGAIN if AMF does not expect the component yet.
   */
  async componentRegister(compName: SaName, proxyCompName?: SaName | null): Promise<void> {
    const request = this.registration(compName, proxyCompName);
    for (const name of ['csiSet', 'csiRemove', 'componentTerminate'] as const) this.needed(name);
    if (request.proxy !== '') {
      for (const name of ['proxiedComponentInstantiate', 'proxiedComponentCleanup'] as const) this.needed(name);
    }
    await this.call(Operations.register, request);
  }

  /** saAmfComponentUnregister. */
  async componentUnregister(compName: SaName, proxyCompName?: SaName | null): Promise<void> {
    await this.call(Operations.unregister, this.registration(compName, proxyCompName));
  }

  /** saAmfHealthcheckStart. The key has to be configured. */
  async healthcheckStart(
    compName: SaName,
    healthcheckKey: SaName,
    invocationType: HealthCheckInvocation,
    recommendedRecovery: RecommendedRecovery,
  ): Promise<void> {
    const request = healthCheck(compName, healthcheckKey);
    oneOf('invocation type', HealthCheckInvocation, invocationType);
    const recovery = recoveryOf(recommendedRecovery);
    this.check();
    if (invocationType === HealthCheckInvocation.AMF_INVOKED) this.needed('healthcheck');
    await this.call(Operations.healthcheckStart, { ...request, invocation: invocationType, recovery });
  }

  /** saAmfHealthcheckConfirm: `healthcheckResult` is 'OK' or 'ERR_FAILED_OPERATION'. */
  async healthcheckConfirm(compName: SaName, healthcheckKey: SaName, healthcheckResult: Result): Promise<void> {
    const request = { ...healthCheck(compName, healthcheckKey), ok: isOk(healthcheckResult) };
    await this.call(Operations.healthcheckConfirm, request);
  }

  /** saAmfHealthcheckStop. */
  async healthcheckStop(compName: SaName, healthcheckKey: SaName): Promise<void> {
    await this.call(Operations.healthcheckStop, healthCheck(compName, healthcheckKey));
  }

  /** saAmfPmStart: treats the exit of a process, or of its descendants to this depth (-1: all), as an error of the component. */
  async pmStart(
    compName: SaName,
    processId: number,
    descendentsTreeDepth: number,
    pmErrors: number,
    recommendedRecovery: RecommendedRecovery,
  ): Promise<void> {
    const component = nameOfComponent(compName);
    const recovery = recoveryOf(recommendedRecovery);
    if (!Number.isInteger(processId) || processId < 1) throw invalid('give the id of a process, 1 or more');
    if (!Number.isInteger(descendentsTreeDepth) || descendentsTreeDepth < -1) {
      throw invalid('give a depth of 0 or more, or -1 for all descendants');
    }
    const errors = errorsOf(pmErrors);
    const request = { component, pid: processId, depth: descendentsTreeDepth, errors, recovery, qualifier: 0 };
    await this.call(Operations.pmStart, request);
  }

  /** saAmfPmStop. */
  async pmStop(compName: SaName, stopQualifier: PmStopQualifier, processId: number, pmErrors: number): Promise<void> {
    const component = nameOfComponent(compName);
    oneOf('stop qualifier', PmStopQualifier, stopQualifier);
    const request = { component, pid: processId, depth: 0, errors: errorsOf(pmErrors), recovery: 0 };
    await this.call(Operations.pmStop, { ...request, qualifier: stopQualifier });
  }

  /** saAmfResponse: answers a callback. Resolves when the response has taken effect on this node. */
  async response(invocation: bigint, error: Result): Promise<void> {
    const answer = answerOf(invocation, error);
    const isOfNode = answer.invocation >= FIRST_OWN_INVOCATION;
    await this.call(isOfNode ? Operations.healthcheckAnswer : Operations.respond, answer);
  }

  /** saAmfCSIQuiescingComplete: the requests accepted before `csiSet` with QUIESCING are finished. */
  async csiQuiescingComplete(invocation: bigint, error: Result): Promise<void> {
    await this.call(Operations.quiescingComplete, answerOf(invocation, error));
  }

  /** saAmfHAStateGet: the HA state that a component has accepted for a CSI. */
  async haStateGet(compName: SaName, csiName: SaName): Promise<HaState> {
    const request = { component: nameOfComponent(compName), work: nameOfComponent(csiName) };
    const { ha } = await this.call(Operations.haStateGet, request);
    return ha as HaState;
  }

  /** saAmfProtectionGroupTrack: tracks the components that a CSI is assigned to. Works like CLM's `clusterTrack`. */
  async protectionGroupTrack(
    csiName: SaName,
    trackFlags: number,
    buffer?: ProtectionGroupBuffer | null,
  ): Promise<void> {
    const work = nameOfComponent(csiName);
    const { current, mode } = readTrackFlags(trackFlags);
    const target = current ? (buffer ?? undefined) : undefined;
    if (target !== undefined) checkBuffer(target);
    this.check();
    if (mode !== undefined || (current && target === undefined)) this.needed('protectionGroupTrack');
    const arrived = ({ members }: ProtectionGroup): void => {
      if (members.length <= (target?.capacity ?? Infinity) && mode !== undefined) {
        this.groups.set(work, { mode, members });
      }
      if (current && target === undefined) this.show(work, unchanged(members), members.length);
    };
    const { members } = await this.call(Operations.track, { work, changes: mode !== undefined }, { arrived });
    if (target !== undefined) fillBuffer(target, unchanged(members));
  }

  /** saAmfProtectionGroupTrackStop. */
  async protectionGroupTrackStop(csiName: SaName): Promise<void> {
    const work = nameOfComponent(csiName);
    this.check();
    if (!this.groups.delete(work)) {
      throw new SaError('ERR_NOT_EXIST', `${work} is not tracked; call protectionGroupTrack with CHANGES first`);
    }
    await this.call(Operations.trackStop, { work, changes: false });
  }

  /** saAmfComponentErrorReport. The time is informational; AMF acts at once. */
  async componentErrorReport(
    erroneousComponent: SaName,
    errorDetectionTime: SaTime,
    recommendedRecovery: RecommendedRecovery,
  ): Promise<void> {
    const component = nameOfComponent(erroneousComponent);
    const recovery = recoveryOf(recommendedRecovery);
    if (typeof errorDetectionTime !== 'bigint') throw invalid('give the time in nanoseconds since 1970, or 0n');
    await this.call(Operations.errorReport, { component, recovery, cause: '' });
  }

  /** saAmfComponentErrorClear: reports that the component has been repaired. */
  async componentErrorClear(compName: SaName): Promise<void> {
    await this.call(Operations.errorClear, { component: nameOfComponent(compName) });
  }

  // For operators

  /** Starts an administrative operation (lock, unlock, restart ...). Poll `isDone` for its completion. */
  async administer(operation: AdminOperation, name: string): Promise<void> {
    await this.call(Operations.administer, { operation, name });
  }

  /** Whether an operation that `administer` has started is complete. */
  async isDone(operation: AdminOperation, name: string): Promise<boolean> {
    return (await this.call(Operations.progress, { operation, name })).done;
  }

  /** All entities with their states. Without a configuration there are no applications. */
  async tree(): Promise<Partial<AmfTree>> {
    return JSON.parse((await this.call(Operations.tree, {})).json) as Partial<AmfTree>;
  }

  /** Loads a configuration, in any format, into the cluster. With `preview`, only returns the plan. */
  async load(text: string, file: string, { preview = false } = {}): Promise<readonly string[]> {
    // Reject an invalid configuration here, so that it costs the daemons no time.
    const parsed = parseText({ text, file });
    if ('problem' in parsed) throw invalid(parsed.problem);
    return (await this.call(preview ? Operations.preview : Operations.configure, { file, text })).lines;
  }

  /** Subscribes the `changed` callback to all further changes. */
  async follow(): Promise<void> {
    this.needed('changed');
    await this.call(Operations.follow, {});
  }

  private registration(compName: SaName, proxyCompName?: SaName | null) {
    const component = nameOfComponent(compName);
    const proxy = proxyCompName === undefined || proxyCompName === null ? '' : nameOfComponent(proxyCompName);
    this.check();
    return { component, proxy, process: this.componentName ?? '', namedWork: false };
  }

  private asked(asked: Callback): void {
    const { callbacks } = this;
    const { kind, component, work, ha } = asked;
    const invocation = BigInt(asked.invocation);
    const csiFlags = asked.flags as CsiFlags;
    const csiName = work === '' ? undefined : work;
    const runs: Readonly<Record<number, () => void>> = {
      [CallbackKind.HEALTHCHECK]: () => callbacks.healthcheck?.(invocation, component, nameText(asked.key)),
      [CallbackKind.TERMINATE]: () => callbacks.componentTerminate?.(invocation, component),
      [CallbackKind.CSI_SET]: () => callbacks.csiSet?.(invocation, component, ha as HaState, descriptorOf(asked)),
      [CallbackKind.CSI_REMOVE]: () => callbacks.csiRemove?.(invocation, component, csiName, csiFlags),
      [CallbackKind.PROXIED_INSTANTIATE]: () => callbacks.proxiedComponentInstantiate?.(invocation, component),
      [CallbackKind.PROXIED_CLEANUP]: () => callbacks.proxiedComponentCleanup?.(invocation, component),
    };
    const run = runs[kind];
    if (run !== undefined) this.queue(run);
  }

  private groupChanged({ work, members }: ProtectionGroup): void {
    const followed = this.groups.get(work);
    if (followed === undefined) return;
    const all = changesBetween(followed.members, members);
    followed.members = members;
    const shown = followed.mode === 'changes' ? all : all.filter((one) => one.change !== GroupChange.NO_CHANGE);
    this.show(work, shown, members.length);
  }

  private show(work: string, notification: ProtectionGroupNotification[], members: number): void {
    const { protectionGroupTrack } = this.callbacks;
    const buffer = { numberOfItems: notification.length, notification };
    if (protectionGroupTrack) this.queue(() => protectionGroupTrack(work, buffer, members, undefined));
  }
}

/** A component's response: SA_AIS_OK or SA_AIS_ERR_FAILED_OPERATION. */
export type Result = 'OK' | 'ERR_FAILED_OPERATION';

function isOk(result: Result): boolean {
  if (result === 'OK' || result === 'ERR_FAILED_OPERATION') return result === 'OK';
  throw invalid(`"${String(result)}" is not a valid response: use 'OK' or 'ERR_FAILED_OPERATION'`);
}

function answerOf(invocation: bigint, error: Result): { readonly invocation: number; readonly ok: boolean } {
  const ok = isOk(error);
  if (typeof invocation !== 'bigint' || invocation < 1n || invocation > BigInt(Number.MAX_SAFE_INTEGER)) {
    throw invalid(`${String(invocation)} is not a valid invocation: use the one passed to the callback`);
  }
  return { invocation: Number(invocation), ok };
}

function nameOfComponent(name: SaName): string {
  return nameText(nameBytes(name));
}

function healthCheck(component: SaName, healthcheckKey: SaName): HealthCheck {
  const key = nameBytes(healthcheckKey);
  if (key.length === 0 || key.length > SA_AMF_HEALTHCHECK_KEY_MAX) {
    throw invalid(`a health check has a key of 1 to ${SA_AMF_HEALTHCHECK_KEY_MAX} bytes`);
  }
  return { component: nameOfComponent(component), key, invocation: 0, recovery: 0, ok: false };
}

function recoveryOf(recovery: RecommendedRecovery): number {
  oneOf('recovery', RecommendedRecovery, recovery);
  return recovery;
}

function errorsOf(errors: number): number {
  const all = PmErrors.ZERO_EXIT | PmErrors.NON_ZERO_EXIT | PmErrors.ABNORMAL_END;
  if (Number.isInteger(errors) && errors > 0 && errors <= all) return errors;
  throw invalid('give the errors to monitor: ZERO_EXIT, NON_ZERO_EXIT, ABNORMAL_END, or several of them');
}

function oneOf(what: string, values: Readonly<Record<string, number>>, value: number): void {
  if (Object.values(values).includes(value)) return;
  throw invalid(`${String(value)} is not a valid ${what}: use ${Object.keys(values).join(', ')}`);
}

function descriptorOf({ flags, work, active, ha, transition, rank, attributes }: Callback): CsiDescriptor {
  return {
    csiFlags: flags as CsiFlags,
    csiName: work === '' ? undefined : work,
    activeCompName: active,
    transitionDescriptor: ha === HaState.ACTIVE ? (transition as Transition) : undefined,
    standbyRank: rank,
    csiAttr: attributes,
  };
}

function notificationOf({ component, ha, rank }: Member, change: GroupChange): ProtectionGroupNotification {
  return { member: { compName: component, haState: ha as HaState, rank }, change };
}

function unchanged(members: readonly Member[]): ProtectionGroupNotification[] {
  return members.map((member) => notificationOf(member, GroupChange.NO_CHANGE));
}

function changesBetween(before: readonly Member[], now: readonly Member[]): ProtectionGroupNotification[] {
  const { ADDED, REMOVED, STATE_CHANGE, NO_CHANGE } = GroupChange;
  const changeOf = (member: Member): GroupChange => {
    const known = before.find(({ component }) => component === member.component);
    if (known === undefined) return ADDED;
    return known.ha === member.ha && known.rank === member.rank ? NO_CHANGE : STATE_CHANGE;
  };
  const gone = before.filter(({ component }) => !now.some((member) => member.component === component));
  return [
    ...now.map((member) => notificationOf(member, changeOf(member))),
    ...gone.map((one) => notificationOf(one, REMOVED)),
  ];
}
