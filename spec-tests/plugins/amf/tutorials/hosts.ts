import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execFileSync } from '../../../support/commands.js';
import { OWN_STATE } from '../../../support/own-state.js';

const CHECKOUT = resolve(import.meta.dirname, '../../../..');
const NETLAB = join(CHECKOUT, 'spec-tests/support/lab/netlab');
const COMMAND_MS = 240_000;

/** The first process of a host. It collects orphans, and its end kills all others. */
const BOOT = `set -e; hostname "$0"
${OWN_STATE}
for place in /run /var/log /etc/corosync /dev/shm /mnt; do mount -t tmpfs -o mode=755 own "$place"; done
mkdir -m 1777 /run/lock /run/resource-agents /run/postgresql
mount --bind "$1" /srv; echo ready; read -r _`;

/** Laboratory hosts with this machine's programs, and with their own names, processes and mounts. They share /srv. */
export class Hosts {
  private readonly shared = mkdtempSync(join(tmpdir(), 'chorale-tutorials-'));
  private readonly firstProcesses = new Map<number, string>();

  async start(count: number): Promise<void> {
    chmodSync(this.shared, 0o755);
    mkdirSync(join(this.shared, 'bin'));
    for (const name of ['chorale', 'choraled'])
      symlinkSync(join(CHECKOUT, `dist/core/cli/${name}.js`), join(this.shared, 'bin', name));
    execFileSync(NETLAB, ['up', `${count}`]);
    for (let host = 1; host <= count; host++) {
      const boot = [
        'unshare',
        '-muipf',
        '--kill-child',
        '--mount-proc',
        'bash',
        '--norc',
        '-c',
        BOOT,
        `n${host}`,
        this.shared,
      ];
      const { pid, stdout } = spawn(NETLAB, ['exec', `${host}`, ...boot], { stdio: ['pipe', 'pipe', 'inherit'] });
      await once(stdout, 'data');
      this.firstProcesses.set(host, execFileSync('pgrep', ['-P', `${pid}`], { encoding: 'utf8' }).trim());
    }
  }

  /** Resolves to the output of a script, and rejects with it if a command fails. */
  exec(host: number, script: string): Promise<string> {
    const words = [
      '-t',
      this.firstProcesses.get(host)!,
      '-m',
      '-u',
      '-i',
      '-n',
      '-p',
      'bash',
      '--norc',
      '-ec',
      `exec 2>&1; ${script}`,
    ];
    const options = { env: { PATH: `/srv/bin:${process.env['PATH']}` }, timeout: COMMAND_MS };
    return new Promise((done, fail) =>
      execFile('nsenter', words, options, (error, output) =>
        error ? fail(new Error(`n${host}: ${script}\n${output}`)) : done(output),
      ),
    );
  }

  close(): void {
    execFileSync(NETLAB, ['down']);
    rmSync(this.shared, { recursive: true, force: true, maxRetries: 5 });
  }
}
