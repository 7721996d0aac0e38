import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { CsError, CsErrorCode } from '../../../base/errors.js';
import type { CmapClient } from '../../cmap/client/client.js';
import type { QuorumClient } from '../../quorum/client/client.js';
import { ENVIRONMENT, type FromSupervisor, type SignalName, type Supervised, type ToSupervisor } from './channel.js';

/** Time from the warning signal to SIGKILL, if there is no interval. */
const DEFAULT_GRACE_MS = 1000;

/** The action when the process fails. */
export type RecoveryPolicy = 'quit' | 'restart';

/** States of a supervised process, as cmap shows them. */
export type SamState = 'stopped' | 'running' | 'failed' | 'waiting for quorum';

/** The prefix of the process's cmap keys. */
const KEYS = `resources.process.${process.pid}.`;

/** Runs and monitors this program as a child process, and restarts it when it fails. */
export class Supervisor {
  // An instance can change these and `recovery`, and later instances inherit them.
  warnSignal: SignalName = 'SIGTERM';
  data: Uint8Array | undefined;
  /** Stays true if quorum is not watched. */
  quorate = true;
  private current: Instance | undefined;

  /** @param intervalMs maximum time between heartbeats; with 0 only process exit is detected */
  constructor(
    readonly intervalMs: number,
    public recovery: RecoveryPolicy,
    private readonly quorum: QuorumClient | undefined,
    readonly cmap: CmapClient | undefined,
  ) {}

  /** Resolves to the program's exit code once it is no longer restarted. Rejects with a CsError if it cannot be started. */
  async run(): Promise<number> {
    using quorum = this.quorum;
    using cmap = this.cmap;
    if (quorum) await this.watch(quorum);
    await cmap?.set(`${KEYS}recovery`, 'string', this.recovery);
    await cmap?.set(`${KEYS}poll_period`, 'u64', Math.round(this.intervalMs));
    for (let instance = 1; ; instance++) {
      await this.publish('stopped');
      const data = this.data && { data: Buffer.from(this.data).toString('base64') };
      this.current = new Instance(
        launch({ instance, intervalMs: this.intervalMs, cmap: cmap !== undefined, ...data }),
        this,
      );
      const { exitCode, failed } = await this.current.ended().finally(() => (this.current = undefined));
      if (failed && this.recovery === 'restart') continue;
      if (failed) await this.publish('failed');
      else if (cmap) for await (const { key } of cmap.keys(KEYS)) await cmap.delete(key);
      return exitCode;
    }
  }

  async publish(state: SamState): Promise<void> {
    await this.cmap?.set(`${KEYS}state`, 'string', state);
  }

  /** Losing the daemon counts as losing quorum. */
  private async watch(quorum: QuorumClient): Promise<void> {
    const set = (quorate: boolean): void => {
      if (quorate === this.quorate) return;
      this.quorate = quorate;
      this.current?.quorumChanged();
    };
    set(await quorum.quorate());
    quorum.listen((event) => event.kind === 'quorum' && set(event.quorate));
    void quorum.ended.then(() => set(false));
    await quorum.trackStart();
  }
}

function launch(supervised: Supervised): ChildProcess {
  return fork(process.argv[1]!, process.argv.slice(2), {
    execArgv: [...process.execArgv],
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
    private readonly supervisor: Supervisor,
  ) {
    child.on('message', (message: ToSupervisor) => void this.handleMessage(message));
  }

  async ended(): Promise<{ readonly exitCode: number; readonly failed: boolean }> {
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
    if (!this.supervisor.quorate && this.started) this.late();
    else if (this.supervisor.quorate && this.waitingStart !== undefined) {
      const call = this.waitingStart;
      this.waitingStart = undefined;
      void this.answering(call, () => this.begin());
    }
  }

  private async handleMessage(message: ToSupervisor): Promise<void> {
    const { supervisor } = this;
    switch (message.sam) {
      case 'heartbeat':
        return this.beat();
      case 'start':
        if (supervisor.quorate) return this.answering(message.call, () => this.begin());
        this.waitingStart = message.call;
        return supervisor.publish('waiting for quorum').catch(() => undefined);
      case 'stop':
        return this.answering(message.call, async () => {
          await supervisor.publish('stopped');
          this.started = false;
          clearTimeout(this.timer);
        });
      case 'store':
        return this.answering(message.call, () => (supervisor.data = message.data));
      case 'warn signal':
        return this.answering(message.call, () => (supervisor.warnSignal = message.signal));
      case 'failed':
        supervisor.recovery = 'quit';
        this.kill();
    }
  }

  private async begin(): Promise<void> {
    await this.supervisor.publish('running');
    this.started = true;
    this.beat();
  }

  private beat(): void {
    const { cmap, intervalMs } = this.supervisor;
    // Nanoseconds of CLOCK_MONOTONIC, as in libsam.
    void cmap?.set(`${KEYS}last_updated`, 'u64', process.hrtime.bigint()).catch(() => undefined);
    clearTimeout(this.timer);
    if (this.started && intervalMs > 0) this.timer = setTimeout(() => this.late(), intervalMs);
  }

  /** Sends the warning signal the first time, and SIGKILL the second. */
  private late(): void {
    if (this.warned) {
      this.kill();
      return;
    }
    this.warned = true;
    this.child.kill(this.supervisor.warnSignal as NodeJS.Signals);
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.late(), this.supervisor.intervalMs || DEFAULT_GRACE_MS);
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
