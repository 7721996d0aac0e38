import { B_01_01, flushAndExit } from 'chorale/sdk/library';
import type { LibraryOptions } from 'chorale/sdk/library';
import { AmfLibrary, CsiFlags, HaState } from './client.js';
import type { Amf, CsiDescriptor, Result } from './client.js';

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
  const component = new Component(work);
  const library = new AmfLibrary(options);
  component.amf = await library.initialize(component.callbacks, B_01_01, { dispatch: 'automatic' });
  await component.amf.componentRegister(component.amf.componentNameGet());
  return component.amf;
}

class Component {
  amf!: Amf;
  private readonly works = new Map<string, Work>();

  constructor(private readonly does: ComponentWork) {}

  readonly callbacks = {
    csiSet: (invocation: bigint, _name: string, haState: HaState, descriptor: CsiDescriptor): void => {
      const works = this.concerned(descriptor);
      if (haState === HaState.QUIESCING) this.finish(invocation, works);
      else void this.answer(invocation, works, (work) => this.set(haState, work));
    },
    csiRemove: (invocation: bigint, _name: string, csiName: string | undefined): void => {
      const works = csiName === undefined ? [...this.works.values()] : [this.works.get(csiName)!];
      void this.answer(invocation, works, async (work) => {
        await this.does.release(work);
        this.works.delete(work.name);
      });
    },
    componentTerminate: (invocation: bigint): void => {
      void this.answer(invocation, [], () => undefined).then(async () => {
        await this.does.stop?.();
        await flushAndExit(undefined, FLUSH_MS);
      });
    },
  };

  /** The CSIs that a callback applies to. A new CSI is recorded. */
  private concerned({ csiFlags, csiName, csiAttr }: CsiDescriptor): Work[] {
    if (csiName === undefined) return [...this.works.values()];
    if (csiFlags === CsiFlags.ADD_ONE) {
      const names = new Set(csiAttr.map(({ name }) => name));
      const valuesOf = (name: string): string[] => csiAttr.filter((one) => one.name === name).map(({ value }) => value);
      const attributes = Object.fromEntries([...names].map((name) => [name, valuesOf(name)]));
      this.works.set(csiName, { name: csiName, attributes });
    }
    return [this.works.get(csiName)!];
  }

  private async set(haState: HaState, work: Work): Promise<void> {
    if (haState === HaState.ACTIVE) await this.does.active(work);
    else if (haState === HaState.STANDBY) await this.does.standby?.(work);
    else await this.does.release(work);
  }

  /** Responds at once, and reports again when quiescing is complete. */
  private finish(invocation: bigint, works: readonly Work[]): void {
    const { does, amf } = this;
    void this.answer(invocation, [], () => undefined).then(async () => {
      const result = await outcomeOf(works, (work) => (does.finish ?? does.release).call(does, work));
      await amf.csiQuiescingComplete(invocation, result);
    });
  }

  private async answer(invocation: bigint, works: readonly Work[], act: (work: Work) => unknown): Promise<void> {
    await this.amf.response(invocation, await outcomeOf(works, act));
  }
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
