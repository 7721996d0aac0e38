import { B_01_01, SaErrorCode } from 'chorale/sdk/library';
import type { InitializeOptions, LibraryBindings, SaErrorName, SaName, SaTime, SaVersion } from 'chorale/sdk';
import { AmfLibrary, CsiFlags, HaState, TrackFlags, type Amf, type AmfCallbacks, type CsiDescriptor, type GroupChange, type HealthCheckInvocation, type PmStopQualifier, type ProtectionGroupBuffer, type ProtectionGroupNotification, type RecommendedRecovery, type Transition } from '../../../../plugins/amf/index.js';
import { CHandle, CLibrary, errorOf, type CSession } from './handle.js';
import { address, as, bytes, bytesOf, dataBlock, empty, made, name, nameBlock, struct, u16, u32, type Block, type Layout } from './memory.js';
import { puppet } from './puppet.js';
import { TrackedBuffer, entriesAt, pointed } from './track.js';

const KEY_BYTES = 32;
const decoder = new TextDecoder();
const text = as(name, (read) => decoder.decode(read));

/** SaAmfHealthcheckKeyT. */
const key = struct({ key: bytes(KEY_BYTES), keyLen: u16 });
/** SaAmfCSIStateDescriptorT: one of the two. */
const active = struct({ transitionDescriptor: u32, activeCompName: text });
const standby = struct({ activeCompName: text, standbyRank: u32 });
/** SaAmfCSIDescriptorT. */
const descriptor = struct({
  csiFlags: u32,
  csiName: text,
  csiStateDescriptor: { ...as(bytes(active.size), (read) => new DataView(read.buffer)), align: active.align },
  attr: address,
  number: u32,
});
const attribute = struct({ attrName: address, attrValue: address });
/** SaAmfProtectionGroupNotificationT. */
const notification: Layout<ProtectionGroupNotification> = as(
  struct({ member: struct({ compName: text, haState: u32, rank: u32 }), change: u32 }),
  ({ member, change }) => ({
    member: { ...member, haState: member.haState as HaState },
    change: change as GroupChange,
  }),
);
const buffer = struct({ numberOfItems: u32, notification: address });

function keyBlock(given: SaName): Block {
  const known = bytesOf(given);
  return made(key, { key: known.subarray(0, KEY_BYTES), keyLen: known.length });
}

function descriptorAt(at: bigint, haState: HaState): CsiDescriptor {
  const { csiFlags, csiName, csiStateDescriptor, attr, number } = pointed(descriptor, at)!;
  const isActive = haState === HaState.ACTIVE;
  const { activeCompName } = (isActive ? active : standby).read(csiStateDescriptor, 0);
  return {
    csiFlags: csiFlags as CsiFlags,
    csiName: csiFlags === CsiFlags.TARGET_ALL ? undefined : csiName,
    activeCompName,
    transitionDescriptor: isActive ? (active.read(csiStateDescriptor, 0).transitionDescriptor as Transition) : undefined,
    standbyRank: haState === HaState.STANDBY ? standby.read(csiStateDescriptor, 0).standbyRank : 0,
    csiAttr: entriesAt(attribute, attr, number).map(({ attrName, attrValue }) => ({
      name: puppet().text(attrName),
      value: puppet().text(attrValue),
    })),
  };
}

/** `OK`, `ERR_FAILED_OPERATION`; what C cannot say is 0. */
const resultOf = (result: string): number => SaErrorCode[result as SaErrorName] ?? 0;

const HEALTHCHECK = 'callback_3_0';
const TERMINATE = 'callback_2_0';
const SET = 'callback_4_9';
const REMOVE = 'callback_4_1';
const GROUP = 'callback_4_2';
const INSTANTIATE = 'callback_2_1';
const CLEANUP = 'callback_2_2';

/** SaAmfHandleT. What operators do is Chorale's own, and done by the TypeScript library. */
class CAmf
  extends CHandle<AmfCallbacks>
  implements Pick<Amf, 'componentNameGet' | 'componentRegister' | 'componentUnregister' | 'response' | 'haStateGet'>
{
  constructor(
    session: CSession<AmfCallbacks>,
    private readonly operator: () => Promise<Amf>,
  ) {
    super(session);
  }

  componentNameGet(): string {
    const block = empty(name);
    this.caller.now('ComponentNameGet', this.handle, block);
    return text.read(block.view, 0);
  }

  componentRegister(compName: SaName, proxyCompName?: SaName | null): Promise<void> {
    return this.caller.wait('ComponentRegister', this.handle, nameBlock(compName), nameBlock(proxyCompName));
  }

  componentUnregister(compName: SaName, proxyCompName?: SaName | null): Promise<void> {
    return this.caller.wait('ComponentUnregister', this.handle, nameBlock(compName), nameBlock(proxyCompName));
  }

  healthcheckStart(
    compName: SaName,
    healthcheckKey: SaName,
    invocationType: HealthCheckInvocation,
    recovery: RecommendedRecovery,
  ): Promise<void> {
    const given = [nameBlock(compName), keyBlock(healthcheckKey), invocationType, recovery] as const;
    return this.caller.wait('HealthcheckStart', this.handle, ...given);
  }

  healthcheckConfirm(compName: SaName, healthcheckKey: SaName, result: string): Promise<void> {
    const given = [nameBlock(compName), keyBlock(healthcheckKey), resultOf(result)] as const;
    return this.caller.wait('HealthcheckConfirm', this.handle, ...given);
  }

  healthcheckStop(compName: SaName, healthcheckKey: SaName): Promise<void> {
    return this.caller.wait('HealthcheckStop', this.handle, nameBlock(compName), keyBlock(healthcheckKey));
  }

  pmStart(
    compName: SaName,
    processId: number,
    depth: number,
    pmErrors: number,
    recovery: RecommendedRecovery,
  ): Promise<void> {
    return this.caller.wait('PmStart', this.handle, nameBlock(compName), processId, depth, pmErrors, recovery);
  }

  pmStop(compName: SaName, qualifier: PmStopQualifier, processId: number, pmErrors: number): Promise<void> {
    return this.caller.wait('PmStop', this.handle, nameBlock(compName), qualifier, processId, pmErrors);
  }

  response(invocation: bigint, error: string): Promise<void> {
    return this.caller.wait('Response', this.handle, invocation, resultOf(error));
  }

  csiQuiescingComplete(invocation: bigint, error: string): Promise<void> {
    return this.caller.wait('CSIQuiescingComplete', this.handle, invocation, resultOf(error));
  }

  async haStateGet(compName: SaName, csiName: SaName): Promise<HaState> {
    const state = empty(u32);
    await this.caller.wait('HAStateGet', this.handle, nameBlock(compName), nameBlock(csiName), state);
    return u32.read(state.view, 0) as HaState;
  }

  async protectionGroupTrack(csiName: SaName, trackFlags: number, given?: ProtectionGroupBuffer | null): Promise<void> {
    const tracked = given ? new TrackedBuffer(buffer, notification, given.capacity) : null;
    try {
      const block = tracked?.block ?? null;
      await this.caller.wait('ProtectionGroupTrack', this.handle, nameBlock(csiName), trackFlags, block);
    } finally {
      if (given) given.numberOfItems = tracked!.head.numberOfItems;
    }
    if (given && (trackFlags & TrackFlags.CURRENT) !== 0) given.notification = tracked!.entries();
  }

  protectionGroupTrackStop(csiName: SaName): Promise<void> {
    return this.caller.wait('ProtectionGroupTrackStop', this.handle, nameBlock(csiName));
  }

  componentErrorReport(erroneous: SaName, detected: SaTime, recovery: RecommendedRecovery): Promise<void> {
    return this.caller.wait('ComponentErrorReport', this.handle, nameBlock(erroneous), detected, recovery, 0n);
  }

  componentErrorClear(compName: SaName): Promise<void> {
    return this.caller.wait('ComponentErrorClear', this.handle, nameBlock(compName), 0n);
  }

  administer: Amf['administer'] = async (...given) => (await this.operator()).administer(...given);
  isDone: Amf['isDone'] = async (...given) => (await this.operator()).isDone(...given);
  tree: Amf['tree'] = async () => (await this.operator()).tree();
  load: Amf['load'] = async (...given) => (await this.operator()).load(...given);
  follow: Amf['follow'] = async () => (await this.operator()).follow();

  protected called(which: string, ...given: bigint[]): void {
    const { callbacks } = this;
    const [first, second, third, fourth] = given as [bigint, bigint, bigint, bigint];
    const small = (value: bigint): number => Number(BigInt.asUintN(32, value));
    if (which === GROUP) {
      const { notification: entries, numberOfItems } = pointed(buffer, second)!;
      const shown = { numberOfItems, notification: entriesAt(notification, entries, numberOfItems) };
      callbacks.protectionGroupTrack!(pointed(text, first)!, shown, small(third), errorOf(fourth));
      return;
    }
    const component = pointed(text, second)!;
    if (which === HEALTHCHECK) {
      const { key: known, keyLen } = pointed(key, third)!;
      callbacks.healthcheck!(first, component, decoder.decode(known.subarray(0, keyLen)));
    } else if (which === TERMINATE) callbacks.componentTerminate!(first, component);
    else if (which === SET) {
      const haState = small(third) as HaState;
      callbacks.csiSet!(first, component, haState, descriptorAt(fourth, haState));
    } else if (which === REMOVE) {
      const csiFlags = small(fourth) as CsiFlags;
      const work = csiFlags === CsiFlags.TARGET_ALL ? undefined : pointed(text, third);
      callbacks.csiRemove!(first, component, work, csiFlags);
    } else if (which === INSTANTIATE) callbacks.proxiedComponentInstantiate!(first, component);
    else callbacks.proxiedComponentCleanup!(first, component);
  }
}

/** libSaAmf. */
export class CAmfLibrary extends CLibrary<AmfCallbacks, CAmf> {
  constructor(
    private readonly bindings: LibraryBindings,
    private readonly component?: string,
  ) {
    super(
      'saAmf',
      [
        ['healthcheck', HEALTHCHECK],
        ['componentTerminate', TERMINATE],
        ['csiSet', SET],
        ['csiRemove', REMOVE],
        ['protectionGroupTrack', GROUP],
        ['proxiedComponentInstantiate', INSTANTIATE],
        ['proxiedComponentCleanup', CLEANUP],
      ],
      bindings,
    );
  }

  override initialize(
    callbacks: Partial<AmfCallbacks> | null | undefined,
    version: SaVersion | null,
    options?: InitializeOptions,
  ): Promise<CAmf> {
    const variable = dataBlock(Buffer.from('SA_AMF_COMPONENT_NAME\0'));
    if (this.component === undefined) puppet().direct('unsetenv', variable);
    else puppet().direct('setenv', variable, dataBlock(Buffer.from(`${this.component}\0`)), 1);
    return super.initialize(callbacks, version, options);
  }

  protected create(session: CSession<AmfCallbacks>): CAmf {
    let operator: Promise<Amf> | undefined;
    const made = (): Promise<Amf> =>
      (operator ??= new AmfLibrary(this.bindings, undefined).initialize(session.callbacks, B_01_01, {
        dispatch: 'automatic',
      }));
    return new CAmf(session, made);
  }
}
