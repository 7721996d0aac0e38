import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { CsError, CsErrorCode } from '../../base/errors.js';
import { ENVIRONMENT } from './channel.js';
import type { FromSupervisor, Supervised, ToSupervisor } from './channel.js';

/** Time from the warning signal to SIGKILL, if there is no interval. */
const DEFAULT_GRACE_MS = 1000;

/** The action when the process fails. */
export type RecoveryPolicy = 'quit' | 'restart';

/** States of a supervised process, as cmap shows them. */
export type SamState = 'stopped' | 'running' | 'failed' | 'waiting for quorum';

/** Whether this node is quorate, now and as it changes. */
export interface QuorumView {
  readonly quorate: boolean;
  /** Called at each change. */
  onChange(listener: () => void): void;
  close(): void;
}

/** The process's cmap keys, `resources.process.PID.*`. */
export interface ProcessKeys {
  recovery(policy: RecoveryPolicy, intervalMs: number): Promise<void>;
  state(state: SamState): Promise<void>;
  updated(): Promise<void>;
  remove(): Promise<void>;
  close(): void;
}

export interface SupervisorOptions {
  /** The program, followed by its arguments and Node's options. */
  readonly program: string;
  readonly args: readonly string[];
  readonly execArgv: readonly string[];
  /** Maximum time between heartbeats; with 0 only process exit is detected. */
  readonly intervalMs: number;
  readonly recovery: RecoveryPolicy;
  readonly quorum: QuorumView | undefined;
  readonly keys: ProcessKeys | undefined;
}

interface InstanceEnd {
  readonly exitCode: number;
  /** The process was killed, or exited while health checking was active. */
  readonly failed: boolean;
}

/** The settings that an instance can change, and that later instances inherit. */
interface Settings {
  recovery: RecoveryPolicy;
  warnSignal: NodeJS.Signals;
  data: Uint8Array | undefined;
}

/**
 * Runs and monitors a program, and restarts it when it fails. Resolves to the program's exit code once it is no longer restarted.
 * Rejects with a CsError if it cannot be started.
 */
export async function supervise(options: SupervisorOptions): Promise<number> {
  const { keys, quorum, intervalMs, recovery } = options;
  const settings: Settings = { recovery, warnSignal: 'SIGTERM', data: undefined };
  let current: Instance | undefined;
  quorum?.onChange(() => current?.quorumChanged());
  try {
    await keys?.recovery(recovery, intervalMs);
    for (let instance = 1; ; instance++) {
      await keys?.state('stopped');
      const data = settings.data && { data: Buffer.from(settings.data).toString('base64') };
      const child = launch(options, { instance, intervalMs, cmap: keys !== undefined, ...data });
      current = new Instance(child, intervalMs, quorum, keys, settings);
      const { exitCode, failed } = await current.ended().finally(() => (current = undefined));
      if (failed && settings.recovery === 'restart') continue;
      if (failed) await keys?.state('failed');
      else await keys?.remove();
      return exitCode;
    }
  } finally {
    keys?.close();
    quorum?.close();
  }
}

function launch({ program, args, execArgv }: SupervisorOptions, supervised: Supervised): ChildProcess {
  return fork(program, args, {
    execArgv: [...execArgv],
    env: { ...process.env, [ENVIRONMENT]: JSON.stringify(supervised) },
    serialization: 'advanced',
  });
}

/** One run of the program. */
class Instance {
  private started = false;
  private warned = false;
  private failed = false;
  private waitingStart: number | undefined;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly child: ChildProcess,
    private readonly intervalMs: number,
    private readonly quorum: QuorumView | undefined,
    private readonly keys: ProcessKeys | undefined,
    private readonly settings: Settings,
  ) {
    child.on('message', (message: ToSupervisor) => void this.handleMessage(message));
  }

  async ended(): Promise<InstanceEnd> {
    try {
      const [code] = (await once(this.child, 'exit')) as [number | null];
      // Any exit while started is a failure; a process must call `stop` before it exits normally.
      return { exitCode: code ?? 1, failed: this.failed || this.started };
    } catch (error) {
      throw new CsError('ERR_LIBRARY', `the process cannot be started: ${(error as Error).message}`);
    } finally {
      clearTimeout(this.timer);
    }
  }

  /** Losing quorum ends a started process; gaining it completes a pending `start`. */
  quorumChanged(): void {
    if (!this.quorum) return;
    if (!this.quorum.quorate && this.started) this.late();
    else if (this.quorum.quorate && this.waitingStart !== undefined) {
      const call = this.waitingStart;
      this.waitingStart = undefined;
      void this.answering(call, () => this.begin());
    }
  }

  private async handleMessage(message: ToSupervisor): Promise<void> {
    switch (message.sam) {
      case 'heartbeat':
        this.beat();
        return;
      case 'start':
        if (this.quorum && !this.quorum.quorate) {
          this.waitingStart = message.call;
          await this.keys?.state('waiting for quorum').catch(() => undefined);
        } else await this.answering(message.call, () => this.begin());
        return;
      case 'stop':
        await this.answering(message.call, async () => {
          await this.keys?.state('stopped');
          this.started = false;
          clearTimeout(this.timer);
        });
        return;
      case 'store':
        await this.answering(message.call, () => (this.settings.data = message.data));
        return;
      case 'warn signal':
        await this.answering(message.call, () => (this.settings.warnSignal = message.signal as NodeJS.Signals));
        return;
      case 'failed':
        this.settings.recovery = 'quit';
        this.kill();
    }
  }

  private async begin(): Promise<void> {
    await this.keys?.state('running');
    this.started = true;
    this.beat();
  }

  private beat(): void {
    void this.keys?.updated().catch(() => undefined);
    clearTimeout(this.timer);
    if (this.started && this.intervalMs > 0) this.timer = setTimeout(() => this.late(), this.intervalMs);
  }

  /** Sends the warning signal the first time, and SIGKILL the second. */
  private late(): void {
    if (this.warned) {
      this.kill();
      return;
    }
    this.warned = true;
    this.child.kill(this.settings.warnSignal);
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.late(), this.intervalMs > 0 ? this.intervalMs : DEFAULT_GRACE_MS);
  }

  private kill(): void {
    this.failed = true;
    this.child.kill('SIGKILL');
  }

  private async answering(call: number, act: () => unknown): Promise<void> {
    let answer: FromSupervisor = { sam: 'answer', call };
    try {
      await act();
    } catch (thrown) {
      const code = thrown instanceof CsError ? thrown.code : CsErrorCode.ERR_LIBRARY;
      answer = { ...answer, error: { code, advice: (thrown as Error).message } };
    }
    if (this.child.connected) this.child.send(answer);
  }
}
