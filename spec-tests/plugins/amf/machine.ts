import { B_01_01, type ProcessCommand, type Processes } from 'chorale/sdk';
import type { SimulatedProcess, SimulatedProgram } from 'chorale/testing';
import { CsiFlags, HaState, type Amf, type AmfCallbacks, type CsiDescriptor } from '../../../plugins/amf/index.js';
import { libraries } from '../ais/libraries.js';
import { AmfPrograms } from './programs.js';

type Answer = 'OK' | 'ERR_FAILED_OPERATION' | undefined;

/** A callback that came: `csiSet c ACTIVE X1`. */
export interface Told {
  readonly at: number;
  readonly name: string;
  readonly arguments: readonly unknown[];
}

/** The process of a component: it registers, and does what it is told. */
export class ComponentProgram {
  readonly told: Told[] = [];
  /** Its state for each piece of work: what it is given from the moment that it is told, what it lets go of until it has answered. */
  readonly works = new Map<string, HaState>();
  amf!: Amf;
  /** How long it takes to answer. */
  delayMs: () => number = () => 0;
  /** What it answers; undefined: nothing. */
  answers: (callback: keyof AmfCallbacks, told: readonly unknown[]) => Answer = () => 'OK';

  constructor(
    readonly name: string,
    readonly nodeId: number,
    readonly process: SimulatedProcess,
    readonly program: SimulatedProgram,
    private readonly now: () => number,
  ) {}

  /** What a well-behaved component does when it starts. */
  async begin(registers = true): Promise<void> {
    const library = libraries.amf(this.program, this.name);
    this.amf = await library.initialize(this.callbacks, B_01_01, { dispatch: 'automatic' });
    if (registers) await this.amf.componentRegister(this.name);
  }

  /** Its callbacks, as words. */
  get words(): string[] {
    return this.told.map((one) => wordsOf(one));
  }

  exit(code = 0): void {
    this.program.kill();
    this.process.exit(code);
  }

  readonly callbacks: AmfCallbacks = {
    healthcheck: (invocation, ...rest) => this.take('healthcheck', invocation, rest),
    componentTerminate: (invocation, ...rest) => {
      this.take('componentTerminate', invocation, rest);
    },
    csiSet: (invocation, ...rest) => this.take('csiSet', invocation, rest),
    csiRemove: (invocation, ...rest) => this.take('csiRemove', invocation, rest),
    protectionGroupTrack: (...told) => this.note('protectionGroupTrack', told),
    proxiedComponentInstantiate: (invocation, ...rest) => this.take('proxiedComponentInstantiate', invocation, rest),
    proxiedComponentCleanup: (invocation, ...rest) => this.take('proxiedComponentCleanup', invocation, rest),
    changed: (...told) => this.note('changed', told),
  };

  private follow(callback: keyof AmfCallbacks, [name, second, third]: readonly unknown[]): void {
    // Of what it speaks for others know.
    if (name !== this.name) return;
    const all = [...this.works.keys()];
    if (callback === 'csiRemove') {
      for (const work of second === undefined ? all : [second as string]) this.works.delete(work);
    } else if (callback === 'csiSet') {
      const { csiName } = third as CsiDescriptor;
      for (const work of csiName === undefined ? all : [csiName]) this.works.set(work, second as HaState);
    }
  }

  private note(name: keyof AmfCallbacks, told: readonly unknown[]): void {
    this.told.push({ at: this.now(), name, arguments: told });
  }

  private take(name: keyof AmfCallbacks, invocation: bigint, told: readonly unknown[]): void {
    this.note(name, [...told, invocation]);
    const isGiven = name === 'csiSet' && (told[1] === HaState.ACTIVE || told[1] === HaState.STANDBY);
    if (isGiven) this.follow(name, told);
    const delay = this.delayMs();
    const respond = (): void => {
      if (!isGiven) this.follow(name, told);
      this.respond(name, invocation, told);
    };
    if (delay === 0) respond();
    else this.program.clock.timer(respond).start(delay);
  }

  private respond(name: keyof AmfCallbacks, invocation: bigint, told: readonly unknown[]): void {
    const answer = this.answers(name, told);
    if (answer === undefined) return;
    const done = this.amf.response(invocation, answer).catch(() => undefined);
    if (answer !== 'OK') return;
    if (name === 'componentTerminate') void done.then(() => this.exit());
    if (name === 'proxiedComponentInstantiate') {
      void done.then(() => this.amf.componentRegister(told[0] as string, this.name)).catch(() => undefined);
    }
  }
}

function wordsOf({ name, arguments: told }: Told): string {
  if (name !== 'csiSet' && name !== 'csiRemove') return name;
  const states = Object.entries(HaState);
  const [, second, third] = told;
  if (name === 'csiRemove') return `REMOVE ${shortOf(second as string | undefined)}`;
  const { csiFlags, csiName } = third as { readonly csiFlags: number; readonly csiName?: string };
  const what = csiFlags === CsiFlags.TARGET_ALL ? 'all' : shortOf(csiName);
  return `${states.find(([, value]) => value === second)![0]} ${what}`;
}

function shortOf(name: string | undefined): string {
  return /^safC\w+=([^,]+)/.exec(name ?? '')?.[1] ?? 'all';
}

/** A machine's programs: components, and commands that succeed. */
export class AmfMachine extends AmfPrograms {
  /** Those that were started as components, in order. */
  readonly programs: ComponentProgram[] = [];
  /** Commands that have run: `start c1`. */
  readonly commands: string[] = [];
  /** Whether a component does what it should when it starts; `exit`: it ends at once. */
  behaves: (command: ProcessCommand, process: SimulatedProcess) => 'well' | 'silent' | 'exit' | 'hang' = () => 'well';

  /** How long a process takes to die. */
  dyingMs: () => number = () => 0;
  /** A component has started, and does nothing yet. */
  began: (program: ComponentProgram) => void = () => undefined;

  /** The living process of a component. */
  running(name: string): ComponentProgram | undefined {
    return this.programs.findLast((one) => one.name === name && one.process.running);
  }

  /** A process that is no component. */
  bystander(): SimulatedProcess {
    const ignore = (): void => undefined;
    return this.machine.spawn({ program: '/bystander' }, ignore, ignore);
  }

  protected withFaults(processes: Processes): Processes {
    const soon = (act: () => void): void => {
      const delay = this.dyingMs();
      if (delay === 0) act();
      else this.machine.after(delay, act);
    };
    return {
      ...processes,
      end: (...call) => soon(() => processes.end(...call)),
      start: (command, listener) => {
        const running = processes.start(command, listener);
        return { signal: (name) => soon(() => running.signal(name)) };
      },
    };
  }

  protected run(process: SimulatedProcess): void {
    const { command } = process;
    const name = command.environment!['SA_AMF_COMPONENT_NAME']!;
    this.commands.push(`${command.program} ${shortOf(name)}`);
    const how = this.behaves(command, process);
    if (how === 'hang') return;
    // `start` is a component that stays in the foreground, the others are commands.
    if (command.program !== '/start' || how === 'exit') return process.exit(how === 'exit' ? 1 : 0);
    const program = new ComponentProgram(
      name,
      this.nodeId,
      process,
      this.cluster().program(this.nodeId),
      () => this.cluster().now,
    );
    process.watchers.add(() => program.program.kill());
    this.programs.push(program);
    this.began(program);
    if (how === 'well') void program.begin().catch(() => undefined);
  }
}
