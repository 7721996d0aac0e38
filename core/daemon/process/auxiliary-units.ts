import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { messageOf } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import { WORKLOADS_UNIT, transientUnit } from '../../base/systemd-units.js';
import { isRootService } from '../process-helper/systemd-scope.js';

/** Also a name of corosync.service, where Chorale has replaced Corosync. */
const DAEMON_UNIT = 'choraled.service';
const DEVICE_UNIT = 'corosync-qdevice.service';
/** Agents and administrators add to this target what resources need. */
const AGENTS_TARGET = 'resource-agents-deps.target';
/** The units that stop only after the workloads. Some are ordered after the daemon's unit, which therefore cannot name them. */
const NEEDED = [
  ...[DAEMON_UNIT, DEVICE_UNIT, AGENTS_TARGET, 'remote-fs.target', 'dbus.service', 'docker.service'],
  ...['blk-availability.service', 'dlm.service', 'lvmlockd.service', 'lvmlocks.service'],
];

const REQUEST = 'stop';
const HEARTBEAT_MS = 1000;
const TIMEOUT_MS = 15_000;
const JOB_POLL_MS = 5000;
/** The unit's ExecStop. It ends when the workloads have stopped, or when the daemon is dead or hangs. */
const CLIENT =
  `require('net').connect(process.argv[1]).setTimeout(${TIMEOUT_MS}, () => process.exit(1))` +
  `.on('error', () => {}).resume().write('${REQUEST}')`;

/** The systemd units that start with the daemon's. They need no files. */
export class AuxiliaryUnits {
  private stopWorkloads = (): Promise<boolean> => Promise.resolve(false);

  private constructor(private readonly log: Logger) {}

  /** Undefined unless this process is that of choraled.service. Call it before the node starts, because a fork delays the token. */
  static async start(controlSocket: string, log: Logger): Promise<AuxiliaryUnits | undefined> {
    if (!isRootService()) return undefined;
    try {
      if (Number(await show(DAEMON_UNIT, 'MainPID')) !== process.pid) return undefined;
      const units = new AuxiliaryUnits(log);
      await units.startWorkloadsUnit(`${controlSocket}.stop`);
      return units;
    } catch (error) {
      const remedy = 'drain this node before you stop or reboot it';
      log.log('warning', `Cannot start ${WORKLOADS_UNIT}, so ${remedy}: ${messageOf(error)}`);
      return undefined;
    }
  }

  /** `stopWorkloads` resolves to whether the node has begun its shutdown. */
  onStop(stopWorkloads: () => Promise<boolean>): void {
    this.stopWorkloads = stopWorkloads;
  }

  /** systemd stops the device with the daemon, but would not start it again. */
  async startQuorumDevice(): Promise<void> {
    try {
      if ((await show(DEVICE_UNIT, 'UnitFileState')) !== 'enabled') return;
      // The device requires corosync.service, which may be Corosync.
      if (Number(await show('corosync.service', 'MainPID')) !== process.pid) return;
      await run('systemctl', 'start', '--no-block', '--job-mode=fail', DEVICE_UNIT);
    } catch (error) {
      this.log.log('warning', `Cannot start ${DEVICE_UNIT}: ${messageOf(error)}`);
    }
  }

  private async startWorkloadsUnit(path: string): Promise<void> {
    rmSync(path, { force: true });
    const server = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.once('data', (bytes) => void (bytes.toString() === REQUEST ? this.serve(socket) : socket.destroy()));
    });
    server.on('error', () => undefined).unref();
    await once(server.listen(path), 'listening');
    chmodSync(path, 0o600);
    // A restart of the daemon restarts this unit too.
    if ((await show(WORKLOADS_UNIT, 'LoadState')) === 'loaded')
      return void (await run('systemctl', 'start', '--no-block', '--job-mode=fail', WORKLOADS_UNIT));
    const unit = transientUnit(WORKLOADS_UNIT, [
      'Description=Chorale workloads',
      `BindsTo=${DAEMON_UNIT}`,
      `Wants=${AGENTS_TARGET}`,
      `After=${NEEDED.join(' ')}`,
      `ExecStop=${[process.execPath, '-e', CLIENT, path].map((word) => JSON.stringify(word)).join(' ')}`,
      'TimeoutStopSec=infinity',
      'RefuseManualStop=yes',
    ]);
    await run('systemd-run', ...unit);
  }

  private async serve(socket: Socket): Promise<void> {
    const heartbeat = setInterval(() => socket.write('.'), HEARTBEAT_MS).unref();
    // The unit also stops when `chorale systemd restore-corosync` takes the name choraled.service from a running daemon.
    const hasJob = (await show(DAEMON_UNIT, 'Job').catch(() => undefined)) !== '';
    const hasBegun = hasJob && (await this.stopWorkloads());
    clearInterval(heartbeat);
    socket.end();
    if (hasBegun) await this.restartIfCancelled();
  }

  /** `systemctl start` cancels a stop job that still waits. The node would stay up, and never take work again. */
  private async restartIfCancelled(): Promise<void> {
    for (;;) {
      await sleep(JOB_POLL_MS, undefined, { ref: false });
      // The value of Job is empty if there is none.
      if ((await show(DAEMON_UNIT, 'ActiveState,Job').catch(() => '')) !== 'active') continue;
      this.log.log('notice', 'The stop of the daemon was cancelled after its workloads had stopped: restarting it');
      await run('systemctl', 'try-restart', '--no-block', '--job-mode=fail', DAEMON_UNIT).catch((error) =>
        this.log.log('warning', `Cannot restart ${DAEMON_UNIT}: ${messageOf(error)}`),
      );
    }
  }
}

function show(unit: string, properties: string): Promise<string> {
  return run('systemctl', 'show', '--value', `--property=${properties}`, unit);
}

async function run(program: string, ...words: string[]): Promise<string> {
  // With NOTIFY_SOCKET, these programs would report their own status to systemd.
  const options = { timeout: TIMEOUT_MS, env: { PATH: process.env['PATH'] } };
  return (await promisify(execFile)(program, words, options)).stdout.trim();
}
