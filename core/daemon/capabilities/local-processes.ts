import { join } from 'node:path';
import type {
  BackgroundProgram,
  ProcessCommand,
  Processes,
  ProcessEvent,
  ProgramState,
  RunningProcess,
  WatchedEnd,
} from '../../base/processes.js';
import type { CapabilityUser } from '../../host/contract/capabilities.js';
import { loadNative } from '../../platform/native.js';
import { nodeClock } from '../../platform/node-clock.js';
import { packageFolder } from '../../platform/package-folder.js';
import type { ProcessHelper } from '../process-helper/helper.js';
import type { EndEvent } from '../process-helper/messages.js';
import { signalGroup } from '../process-helper/signals.js';
import type { EventPorts } from './event-ports.js';
import { MaskedOutput } from './masked-output.js';

/** Runs an engine's programs through the process helper, each in its own process group. */
export class LocalProcesses implements Processes {
  /** Process groups that are killed when the engine stops. */
  private readonly groups = new Set<number>();
  private hasStarted = false;
  private exemption: { readonly marks: readonly string[]; readonly limitMs: number } | undefined;
  /** The request by which the current helper knows it. */
  private exemptionId: number | undefined;
  private deadlineMs = Infinity;
  /** The request by which the current helper knows it. */
  private deadlineId: number | undefined;
  private readonly watches = new Set<number>();

  constructor(
    private readonly user: CapabilityUser,
    private readonly ports: EventPorts,
    private readonly helper: ProcessHelper,
  ) {
    // Without the addon the plugin fails to load, instead of failing at its first program.
    loadNative();
    user.onEnd(() => {
      this.exemptFromLease([], 0);
      this.killAt(Infinity);
      for (const id of this.watches) this.helper.forget(id);
      if (!this.hasStarted) return;
      // Kill immediately: other nodes may take over their work.
      for (const pid of this.groups) signalGroup(pid, 'SIGKILL');
      const id = this.helper.ask({ kind: 'end', mark: this.engineMark }, ({ kind }) => {
        if (kind !== 'denied') this.helper.forget(id);
      });
    });
  }

  start(command: ProcessCommand, listener: (event: ProcessEvent) => void): RunningProcess {
    this.hasStarted = true;
    if (this.exemptionId === undefined) this.sendExemption();
    if (this.deadlineId === undefined) this.sendDeadline();
    const port = this.ports.open(this.user, `process ${command.program}`, listener);
    let group: number | undefined;
    let hasEnded = false;
    const waiting: string[] = [];
    const mark =
      command.outlives && !command.holdsInput && !command.abortOnStop ? {} : { mark: this.markOf(command.name) };
    const guarded = command.guards === undefined ? {} : { guarded: this.markOf(command.guards) };
    const masked = command.secrets?.length ? new MaskedOutput(command.secrets) : undefined;
    const id = this.helper.ask({ kind: 'start', command: resolved(command), ...mark, ...guarded }, (event) => {
      if (masked !== undefined && event.kind === 'output') return masked.add(event.bytes);
      if (masked !== undefined && event.kind === 'ended' && !hasEnded)
        port.emit({ kind: 'output', bytes: masked.bytes });
      if (event.kind === 'started') {
        group = event.pid;
        if (!command.outlives || command.abortOnStop) this.groups.add(group);
        for (const name of waiting) signalGroup(group, name);
      } else if (event.kind === 'ended') {
        if (group !== undefined) this.groups.delete(group);
        group = undefined;
      }
      const isDue = event.kind === 'output' ? !hasEnded || command.outputAfterEnd : !hasEnded;
      if (isDue && (event.kind === 'started' || event.kind === 'output' || event.kind === 'ended')) port.emit(event);
      hasEnded ||= event.kind === 'ended';
      if (event.kind !== 'closed') return;
      port.close();
      this.helper.forget(id);
    });
    return {
      signal: (name) => {
        if (group !== undefined) signalGroup(group, name);
        else waiting.push(name);
      },
    };
  }

  end(name: string, ended: () => void, failed?: (reason: string) => void, graceMs?: number): void {
    this.hasStarted = true;
    const port = this.ports.open(this.user, `end of ${name}`, endListener(ended, failed));
    let isDenied = false;
    const ask = (): void => {
      const id = this.helper.ask({ kind: 'end', mark: this.markOf(name), graceMs }, (event) => {
        if (event.kind === 'denied') {
          if (!isDenied) port.emit(event);
          isDenied = true;
          return;
        }
        this.helper.forget(id);
        // The helper has died: repeat the request with its successor.
        if (event.kind === 'closed') ask();
        if (event.kind !== 'gone') return;
        port.emit(event);
        port.close();
      });
    };
    ask();
  }

  watch(pid: number, depth: number, ended: (end: WatchedEnd) => void): { stop(): void } {
    const port = this.ports.open<WatchedEnd>(this.user, `watch on ${pid}`, ended);
    const id = this.helper.ask({ kind: 'watch', pid, depth }, (event) => {
      if (event.kind === 'watched') port.emit(event.end);
    });
    this.watches.add(id);
    return {
      stop: () => {
        this.watches.delete(id);
        port.close();
        this.helper.forget(id);
      },
    };
  }

  follow(program: BackgroundProgram, changed: (state: ProgramState) => void): { stop(): void } {
    const port = this.ports.open(this.user, `program ${program.name}`, changed);
    let id = 0;
    let isRunning = true;
    const forget = (): void => {
      this.watches.delete(id);
      this.helper.forget(id);
    };
    const ask = (): void => {
      id = this.helper.ask({ kind: 'follow', mark: this.markOf(program.name), program }, (event) => {
        if (event.kind === 'followed') {
          isRunning = event.state.kind === 'running';
          port.emit(event.state);
        }
        if (event.kind !== 'closed' || !this.watches.has(id)) return;
        // The helper has died, and with it all programs that do not outlive the daemon.
        forget();
        if (isRunning && program.outlives === true) ask();
        else if (isRunning)
          port.emit({ kind: 'dead', text: 'it was killed with the process helper', hasCrashed: true });
      });
      this.watches.add(id);
    };
    ask();
    return {
      stop: () => {
        port.close();
        forget();
      },
    };
  }

  exemptFromLease(names: readonly string[], limitMs: number): void {
    this.exemption = names.length === 0 ? undefined : { marks: names.map((name) => this.markOf(name)), limitMs };
    this.sendExemption();
  }

  killAt(timeMs: number): void {
    this.deadlineMs = timeMs;
    if (this.hasStarted) this.sendDeadline();
  }

  private sendDeadline(): void {
    const { deadlineMs, deadlineId: previous, engineMark: mark } = this;
    this.deadlineId = undefined;
    if (deadlineMs < Infinity) {
      // In this order, a pause between the two readings makes the deadline earlier.
      const atNs = process.hrtime.bigint() + BigInt(Math.floor(1e6 * (deadlineMs - nodeClock.now())));
      // The only event is the helper's death. Its successor is told before it starts a program.
      this.deadlineId = this.helper.ask({ kind: 'deadline', mark, atNs }, () => (this.deadlineId = undefined));
    }
    if (previous !== undefined) this.helper.forget(previous);
  }

  private sendExemption(): void {
    const { exemption, exemptionId: previous } = this;
    this.exemptionId =
      exemption &&
      this.helper.ask({ kind: 'exempt', ...exemption }, ({ kind }) => {
        if (kind === 'expired') this.sendExemption();
        // The helper has died. Its successor is told before it starts a program.
        else this.exemptionId = undefined;
      });
    if (previous !== undefined) this.helper.forget(previous);
  }

  private get engineMark(): string {
    return `${this.helper.mark}/${this.user.service}/`;
  }

  /** The trailing slash keeps one name from being a prefix of another. */
  private markOf(name = ''): string {
    return `${this.engineMark}${name}/`;
  }
}

function resolved(command: ProcessCommand): ProcessCommand {
  if (command.isOwn !== true) return command;
  const entry = join(packageFolder(), `dist/core/cli/${command.program}.js`);
  const words = [entry, ...(command.arguments ?? [])];
  return { ...command, program: process.execPath, arguments: words, directory: process.cwd() };
}

/** Passes the events of `Processes.end` to its callbacks. */
export function endListener(ended: () => void, failed?: (reason: string) => void): (event: EndEvent) => void {
  return (event) => {
    if (event.kind === 'gone') ended();
    else
      failed?.(`process ${event.pid} cannot be killed (EPERM): it runs as another user, and the daemon lacks CAP_KILL`);
  };
}
