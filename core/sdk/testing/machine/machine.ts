import { basename, dirname, resolve } from 'node:path';
import type { Clock } from '../../../base/clock.js';
import { provide, type Capabilities } from '../../../host/contract/capabilities.js';
import { SIMULATED_EPOCH_MS } from '../../../host/contract/plugin-machine.js';
import { SimulatedProcess } from '../processes.js';
import type { ProcessCommand, ProcessEvent } from '../../../base/processes.js';
import type { SimDisk } from '../sim-disk.js';
import { SimulatedSockets } from '../sockets.js';
import { tokens } from '../../../host/contract/tokens.js';
import type { SimulatedMachine } from './types.js';
import { SimulatedWatchdog } from './watchdog.js';

/** The time from a reset to the start of the daemon. */
export const BOOT_MS = 15_000;
const LAUNCH_MS = 1;
const BOOT_ID = '/proc/sys/kernel/random/boot_id';
/** Far above the process ids of `SimulatedCluster.program`. */
const FIRST_PID = 1_000_000;

/** The owner of a machine does these for it, because they also end its daemon and its links. */
export interface PowerControl {
  reset(): void;
  powerOff(): void;
}

/** The hardware and the operating system of a simulated node, across its boots and the runs of its daemon. */
export class SimMachine implements SimulatedMachine {
  readonly watchdog: SimulatedWatchdog;
  readonly sockets = new SimulatedSockets();
  /** By absolute path. */
  readonly files = new Map<string, string>([[BOOT_ID, '0']]);
  /** The owner sets it before the first start. */
  control!: PowerControl;
  hasPower = false;
  /** No program runs, but the watchdog does. */
  isHung = false;
  /** As a container does. */
  keepsBootId = false;
  /** Runs the programs that are not installed. Without it, they fail to start. */
  otherPrograms: ((process: SimulatedProcess) => void) | undefined;
  private powerLosses = 0;
  private lastPid = FIRST_PID;
  private readonly spawned = new Set<SimulatedProcess>();
  /** @internal Called when a program is requested, which is a moment before it runs. */
  onSpawn: ((process: SimulatedProcess) => void) | undefined;
  private readonly programs = new Map<string, (process: SimulatedProcess) => void>();
  /** The actions that have become due while the machine hangs. */
  private readonly overdue: (() => void)[] = [];

  constructor(
    readonly clock: Clock,
    readonly disk: SimDisk,
    readonly configurationPath: string,
  ) {
    this.watchdog = new SimulatedWatchdog(clock, () => this.control.reset());
  }

  get configuration(): string {
    return this.readFile(this.configurationPath) ?? '';
  }

  set configuration(text: string) {
    this.writeFile(this.configurationPath, text);
  }

  get processes(): SimulatedProcess[] {
    return this.processTrees.filter(({ running }) => running);
  }

  /** The processes that run, or whose descendants do. */
  get processTrees(): SimulatedProcess[] {
    return [...this.spawned].filter(({ isTreeRunning }) => isTreeRunning);
  }

  readFile(path: string): string | undefined {
    return this.files.get(this.absolute(path));
  }

  writeFile(path: string, text: string | undefined): void {
    if (text === undefined) this.files.delete(this.absolute(path));
    else this.files.set(this.absolute(path), String(text));
  }

  list(directory: string): string[] {
    const prefix = this.absolute(directory).replace(/\/?$/, '/');
    const below = [...this.files.keys(), ...this.programs.keys()].filter((path) => path.startsWith(prefix));
    return [...new Set(below.map((path) => path.slice(prefix.length).split('/')[0]!))].sort();
  }

  install(program: string, run: (process: SimulatedProcess) => void): void {
    this.programs.set(program, run);
  }

  /** @param run takes the place of an installed program */
  spawn(
    command: ProcessCommand,
    emit: (event: ProcessEvent) => void,
    run = this.find(command.program) ?? this.otherPrograms,
  ): SimulatedProcess {
    const process = new SimulatedProcess(++this.lastPid, command, emit);
    for (const earlier of this.spawned) if (!earlier.isTreeRunning) this.spawned.delete(earlier);
    this.spawned.add(process);
    this.onSpawn?.(process);
    this.after(LAUNCH_MS, () => {
      if (!process.running) return;
      if (run === undefined) return process.end({ kind: 'ended', failure: `spawn ${command.program} ENOENT` });
      emit({ kind: 'started', pid: process.pid });
      run(process);
    });
    return process;
  }

  after(delayMs: number, action: () => void): void {
    const { powerLosses } = this;
    const timer = this.clock.timer(() => {
      if (this.powerLosses !== powerLosses) return;
      if (this.isHung) this.overdue.push(action);
      else action();
    });
    timer.start(delayMs);
  }

  thaw(): void {
    this.isHung = false;
    for (const action of this.overdue.splice(0)) this.after(0, action);
  }

  /** Unless the power has gone too, the kernel feeds the daemon's watchdog. */
  daemonEnded(): void {
    if (this.hasPower) this.watchdog.keepAlive();
  }

  /** Call it when the daemon has ended. */
  losePower(): void {
    for (const process of this.spawned) process.killTree(true);
    this.hasPower = this.isHung = false;
    this.overdue.length = 0;
    this.powerLosses++;
    this.watchdog.close();
    if (this.keepsBootId) return;
    this.files.set(BOOT_ID, `${this.powerLosses}`);
    this.disk.records.reboot();
  }

  /** The capability `processes` is not among them, because it belongs to a daemon's process helper. */
  capabilities(): Capabilities {
    const { clock } = this;
    return {
      ...provide(tokens.Files, () => ({
        configuration: this.configurationPath,
        read: (path) => this.readFile(path),
        list: (directory) => this.list(directory),
        variable: () => undefined,
      })),
      ...provide(tokens.MachineState, () => ({
        memoryUsedPercent: () => 0,
        load15: () => 0,
        monotonicNs: () => BigInt(Math.round(clock.now() * 1e6)),
        epochMs: () => SIMULATED_EPOCH_MS + Math.floor(clock.now()),
        userId: () => 0,
        processName: (pid) => basename(this.processes.find((one) => one.pid === pid)?.command.program ?? ''),
      })),
      ...provide(tokens.Power, (user) => ({
        ...this.watchdog.capability(user),
        // A node cannot end inside a call of one of its engines.
        restartMachine: () => this.after(0, () => this.control.reset()),
        powerOff: () => this.after(0, () => this.control.powerOff()),
      })),
      ...provide(tokens.Sockets, this.sockets.capability),
    };
  }

  /** A name without a directory matches a path in any directory, since the machine has no PATH. */
  private find(program: string): ((process: SimulatedProcess) => void) | undefined {
    const matches = (installed: string): boolean => installed === basename(program) || basename(installed) === program;
    return this.programs.get(program) ?? [...this.programs].find(([installed]) => matches(installed))?.[1];
  }

  private absolute(path: string): string {
    // Plugins poll some files, and `resolve` is slow.
    return /^(\/[^./][^/]*)+$/.test(path) ? path : resolve(dirname(this.configurationPath), path);
  }
}
