import { B_01_01, flushAndExit, type LibraryOptions } from 'chorale/sdk/library';
import {
  AmfLibrary,
  CsiFlags,
  HaState,
  type Amf,
  type AmfCallbacks,
  type CsiDescriptor,
  type Result,
} from './client.js';

/** A reader that is stuck must not keep a terminated component alive. */
const FLUSH_MS = 500;

/** A component service instance (CSI) assigned to a component. */
export interface Work {
  readonly name: string;
  /** The configured attributes, by name. */
  readonly attributes: Readonly<Record<string, readonly string[]>>;
}

/** A component's handlers for its CSIs. A returned promise must resolve once the change is in effect; a rejection reports failure. */
export interface ComponentWork {
  /** Starts serving the CSI. */
  active(work: Work): unknown;
  /** Prepares to take the CSI over at once. */
  standby?(work: Work): unknown;
  /** Stops serving the CSI. Another component may become active when this returns. */
  release(work: Work): unknown;
  /** Quiesces: finishes the requests in progress and accepts no more. Defaults to `release`. */
  finish?(work: Work): unknown;
  /** Called before the process exits. */
  stop?(): unknown;
}

/**
 * Runs this process as the component that AMF started it as, with a few handlers in place of the specification's callbacks. Resolves
 * once it is registered, with a handle for other calls such as health checks.
 */
export async function runComponent(work: ComponentWork, options: LibraryOptions = {}): Promise<Amf> {
  const assigned = new Map<string, Work>();
  const concerned = (name?: string): Work[] => (name === undefined ? [...assigned.values()] : [assigned.get(name)!]);
  const handlers = { [HaState.ACTIVE]: 'active', [HaState.STANDBY]: 'standby', [HaState.QUIESCED]: 'release' } as const;
  const set = async (invocation: bigint, haState: HaState, descriptor: CsiDescriptor): Promise<void> => {
    const { csiName, csiFlags } = descriptor;
    if (csiName !== undefined && csiFlags === CsiFlags.ADD_ONE) assigned.set(csiName, workOf(csiName, descriptor));
    const works = concerned(csiName);
    if (haState !== HaState.QUIESCING)
      return amf.response(invocation, await outcomeOf(works, (one) => work[handlers[haState]]?.(one)));
    // Responds at once, and reports again when quiescing is complete.
    await amf.response(invocation, 'OK');
    const result = await outcomeOf(works, (one) => (work.finish ?? work.release).call(work, one));
    await amf.csiQuiescingComplete(invocation, result);
  };
  const remove = async (one: Work): Promise<void> => {
    await work.release(one);
    assigned.delete(one.name);
  };
  const terminate = async (invocation: bigint): Promise<void> => {
    await amf.response(invocation, 'OK');
    await work.stop?.();
    await flushAndExit(undefined, FLUSH_MS);
  };
  const callbacks: Partial<AmfCallbacks> = {
    csiSet: (invocation, _name, haState, descriptor) => void set(invocation, haState, descriptor),
    csiRemove: (invocation, _name, csiName) =>
      void outcomeOf(concerned(csiName), remove).then((result) => amf.response(invocation, result)),
    componentTerminate: (invocation) => void terminate(invocation),
  };
  const amf = await new AmfLibrary(options).initialize(callbacks, B_01_01, { dispatch: 'automatic' });
  await amf.componentRegister(amf.componentNameGet());
  return amf;
}

function workOf(name: string, { csiAttr }: CsiDescriptor): Work {
  const valuesOf = (key: string): string[] => csiAttr.filter((one) => one.name === key).map(({ value }) => value);
  return { name, attributes: Object.fromEntries(csiAttr.map((one) => [one.name, valuesOf(one.name)])) };
}

async function outcomeOf(works: readonly Work[], act: (work: Work) => unknown): Promise<Result> {
  try {
    for (const work of works) await act(work);
    return 'OK';
  } catch (error) {
    console.error(error);
    return 'ERR_FAILED_OPERATION';
  }
}
