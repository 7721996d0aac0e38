import type { Clock } from '../../../base/clock.js';
import type { ProcessCommand, Processes, WatchedEnd } from '../../../base/processes.js';
import type { CapabilityUser } from '../../../host/contract/capabilities.js';
import { Cell, type LeaseTable } from '../../../totem/failure/lease-table.js';
import type { SimulatedProcess } from '../processes.js';
import type { SimMachine } from './machine.js';

/** As in the real helper: a new ring may move the lease's deadline closer, but not closer than this. */
const LEASE_POLL_MS = 100;

/** The service that has started a process. `Processes.end` also finds those of its earlier engines and daemons. */
const starters = new WeakMap<SimulatedProcess, string>();

/** The programs of one engine. */
interface Owner {
  /** One that has ended stays while its descendants run. */
  readonly processes: Set<SimulatedProcess>;
  exemption?: { readonly names: readonly string[]; readonly limitMs: number };
  deadlineMs: number;
  /** The time at which the helper next looks at that deadline. */
  checkAt: number;
}

/** The shell of core/sdk/supervision/agents/guard.ts. Its arguments are `-s`, `--`, a timeout, and the command that stops a resource. */
const isGuard = ({ program, guards }: ProcessCommand): boolean => program === '/bin/sh' && guards !== undefined;

/** Chorale's own shell scripts. The inspection of core/sdk/supervision/agents/verification.ts finds nothing, as there is no kernel. */
function scriptOf(command: ProcessCommand): ((process: SimulatedProcess) => void) | undefined {
  if (isGuard(command)) return (guard) => guard.print('ready\n');
  return command.program === '/bin/sh' && command.arguments?.[2] === 'inspection' ? (shell) => shell.exit() : undefined;
}

/** A daemon's process helper. It kills the programs of an engine that ends, and of a node whose lease expires. */
export class SimProcessHelper {
  private readonly owners = new Set<Owner>();
  private isWatching = false;

  /** @param daemonClock is paused with the daemon, while the helper goes on */
  constructor(
    private readonly machine: SimMachine,
    private readonly daemonClock: Clock,
    private readonly leases?: LeaseTable,
  ) {}

  readonly capability = (user: CapabilityUser): Processes => {
    const { machine } = this;
    const owner: Owner = { processes: new Set(), deadlineMs: Infinity, checkAt: Infinity };
    const report = (what: string, callback: () => void): void => this.inDaemon(() => user.run(what, callback));
    this.owners.add(owner);
    user.onEnd(() => {
      this.owners.delete(owner);
      owner.deadlineMs = Infinity;
      this.killAllBut(owner, []);
    });
    return {
      start: (command, listener) => {
        const process = machine.spawn(
          command,
          (event) => report(`process ${command.program}`, () => listener(event)),
          scriptOf(command),
        );
        for (const earlier of owner.processes) if (!earlier.isTreeRunning) owner.processes.delete(earlier);
        owner.processes.add(process);
        starters.set(process, user.service);
        if (this.leases && !this.isWatching) this.watchLease(this.leases, this.leases.lastExpiry(machine.clock.now()));
        if (machine.clock.now() >= owner.deadlineMs) this.leaseExpired(owner);
        return process;
      },
      end: (name, ended, _failed, graceMs) => {
        for (const process of machine.processTrees)
          if (process.command.name === name && starters.get(process) === user.service)
            process.killTree(graceMs !== undefined);
        report(`end of ${name}`, ended);
      },
      watch: (pid, _depth, ended) => {
        let isStopped = false;
        const watcher = (end: WatchedEnd): void => report(`watch on ${pid}`, () => isStopped || ended(end));
        machine.processes.find((one) => one.pid === pid)?.watchers.add(watcher);
        return { stop: () => void (isStopped = true) };
      },
      exemptFromLease: (names, limitMs) => void (owner.exemption = { names, limitMs }),
      killAt: (timeMs) => {
        owner.deadlineMs = timeMs;
        this.watchDeadline(owner);
      },
    };
  };

  private watchDeadline(owner: Owner): void {
    const { machine } = this;
    const checkAt = owner.deadlineMs;
    if (checkAt >= owner.checkAt) return;
    owner.checkAt = checkAt;
    machine.after(Math.max(0, checkAt - machine.clock.now()), () => {
      if (owner.checkAt !== checkAt) return;
      owner.checkAt = Infinity;
      if (owner.deadlineMs <= checkAt) this.leaseExpired(owner);
      else this.watchDeadline(owner);
    });
  }

  private watchLease(leases: LeaseTable, handledExpiry: number): void {
    const { machine, owners } = this;
    this.isWatching = [...owners].some(({ processes }) => [...processes].some((one) => one.isTreeRunning));
    if (!this.isWatching) return;
    const now = machine.clock.now();
    const expiry = leases.lastExpiry(now);
    if (expiry > handledExpiry) for (const owner of owners) this.leaseExpired(owner);
    const leftMs = leases.cells.load(Cell.DEADLINE) - now;
    machine.after(leftMs > 0 ? Math.min(Math.ceil(leftMs), LEASE_POLL_MS) : LEASE_POLL_MS, () =>
      this.watchLease(leases, expiry),
    );
  }

  private leaseExpired(owner: Owner): void {
    const { names = [], limitMs = 0 } = owner.exemption ?? {};
    this.killAllBut(owner, names);
    if (names.length === 0) return;
    let hasDaemonAnswered = false;
    this.inDaemon(() => (hasDaemonAnswered = true));
    this.machine.after(limitMs, () => {
      if (!hasDaemonAnswered) for (const each of this.owners) this.killAllBut(each, []);
    });
  }

  private killAllBut({ processes }: Owner, exempt: readonly string[]): void {
    for (const process of processes) {
      const { name = '', guards = name, outlives, abortOnStop, holdsInput } = process.command;
      if (exempt.includes(guards)) continue;
      if (holdsInput) {
        processes.delete(process);
        this.machine.after(0, () => process.running && this.inputEnded(process));
      } else if (!outlives || abortOnStop) process.killTree();
    }
  }

  private inputEnded(process: SimulatedProcess): void {
    if (!isGuard(process.command)) return process.exit();
    const { arguments: [, , seconds, program, ...words] = [], environment = {} } = process.command;
    const stop = this.machine.spawn({ program: program!, arguments: words, environment }, () => undefined);
    stop.watchers.add(() => process.exit());
    this.machine.after(1000 * Number(seconds), () => stop.signal('SIGKILL'));
  }

  private inDaemon(action: () => void): void {
    this.daemonClock.timer(action).start(0);
  }
}
