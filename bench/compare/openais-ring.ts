import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { DaemonProcess } from '../ring/daemon-process.js';
import type { Hosts } from '../ring/hosts.js';
import { LIBRARY_SERVICES } from './plan.js';

/** An installation of openais, and of the Corosync 1.4 that loads it. */
export interface Openais {
  readonly prefix: string;
  readonly version: string;
}

/** Throws if openais is not installed under `prefix`. */
export function openaisIn(prefix: string): Openais {
  const file = resolve(prefix, 'lib/pkgconfig/libSaCkpt.pc');
  try {
    const version = execFileSync('pkg-config', ['--modversion', file], { encoding: 'utf8', stdio: 'pipe' }).trim();
    return { prefix: resolve(prefix), version };
  } catch (cause) {
    throw new Error(`pkg-config cannot read ${file}: give --openais the --prefix of openais's build`, { cause });
  }
}

function configurationOf(hosts: Hosts, nodes: readonly number[]): string {
  const members = nodes.map((node) => `    member {\n      memberaddr: ${hosts.addressOf(node)}\n    }\n`).join('');
  const services = LIBRARY_SERVICES.map((name) => `service {\n  name: openais_${name}\n  ver: 0\n}\n`).join('');
  return `compatibility: none
totem {
  version: 2
  secauth: off
  transport: udpu
  interface {
    ringnumber: 0
    bindnetaddr: ${hosts.network}
    mcastport: 5405
${members}  }
}
logging {
  to_stderr: yes
  to_syslog: no
}
${services}`;
}

/** A ring of fresh openais daemons on udpu. */
export class OpenaisRing {
  private constructor(
    private readonly directory: string,
    readonly daemons: readonly DaemonProcess[],
  ) {}

  /** Starts the daemons and waits until all are on one ring. */
  static async form(hosts: Hosts, count: number, { prefix }: Openais, realTime: boolean): Promise<OpenaisRing> {
    const directory = mkdtempSync(join(tmpdir(), 'openais-bench-'));
    const configuration = join(directory, 'corosync.conf');
    const nodes = Array.from({ length: count }, (_, i) => i + 1);
    writeFileSync(configuration, configurationOf(hosts, nodes));
    // The path of the lock file is compiled in, so each daemon needs its own mount there.
    const locks = join(prefix, 'var/run');
    mkdirSync(locks, { recursive: true });
    const daemons = nodes.map((node) => {
      const own = join(directory, `${node}`);
      const script = [
        `mount --bind /run ${locks}`,
        `export LD_LIBRARY_PATH=${prefix}/lib COROSYNC_MAIN_CONFIG_FILE=${configuration} COROSYNC_RUN_DIR=${own}/state`,
        `exec ${prefix}/sbin/corosync -f${realTime ? '' : ' -p'}`,
      ];
      return new DaemonProcess(hosts, 'corosync', node, configuration, own, { script });
    });
    const ring = new OpenaisRing(directory, daemons);
    try {
      const objctl = ['env', `LD_LIBRARY_PATH=${prefix}/lib`, `${prefix}/sbin/corosync-objctl`];
      const isComplete = (text: string): boolean => text.match(/status=joined$/gm)?.length === count;
      for (const daemon of daemons)
        await daemon.formed(count, [...objctl, 'runtime.totem.pg.mrp.srp.members'], isComplete);
      return ring;
    } catch (error) {
      await ring.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.daemons.map((daemon) => daemon.end()));
    rmSync(this.directory, { recursive: true, force: true });
  }
}
