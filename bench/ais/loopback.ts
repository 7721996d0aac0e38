import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ControlClient } from '../../core/client/control-client.js';
import {
  NODE_IDS,
  configFile,
  instanceOf,
  makeLayout,
  temporaryDirectory,
  type LoopbackLayout,
} from '../../core/platform/loopback-layout.js';
import { extendConfiguration } from '../loopback-config.js';
import { ENCRYPTION } from '../ring/cluster-config.js';

const CHORALED = fileURLToPath(new URL('../../core/cli/choraled.js', import.meta.url));
const FORMING_MS = 60_000;
/** The clock tick of /proc: 100 Hz on every Linux that runs Node.js. */
const TICK_MICROSECONDS = 10_000;

interface RingOptions {
  readonly encrypted?: boolean;
  /** Needs root. */
  readonly realTime?: boolean;
  /** Further text for a node's file. */
  readonly sections?: (layout: LoopbackLayout, node: number) => string;
}

/** Three daemons of this build on 127.0.0.1 to 127.0.0.3, with some services besides Corosync's. */
export class LoopbackRing {
  /** They stay open, because a process's first disconnect makes V8 compile its code again. */
  private readonly controls: ControlClient[] = [];

  private constructor(
    private readonly places: LoopbackLayout,
    private readonly daemons: readonly ChildProcess[],
  ) {}

  /** Starts the daemons and waits until they form one ring. */
  static async of(services: readonly string[], options: RingOptions = {}): Promise<LoopbackRing> {
    const { encrypted = false, realTime = false, sections } = options;
    const totem = encrypted ? ['transport: knet', ...ENCRYPTION.sealed] : [];
    const places = await makeLayout(await temporaryDirectory('chorale-bench-'), totem);
    const daemons = NODE_IDS.map((node) => {
      const file = configFile(places, node);
      const loaded = services.map((name) => `service {\n  name: ${name}\n}\n`).join('');
      extendConfiguration(file, loaded + (sections?.(places, node) ?? ''), realTime);
      const args = [CHORALED, '-f', '-c', file, '-i', instanceOf(node)];
      const env = { ...process.env, CHORALE_RUN_DIR: places.runDirectory };
      return spawn(process.execPath, args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
    });
    const ring = new LoopbackRing(places, daemons);
    try {
      await Promise.all(daemons.map((daemon) => formed(daemon)));
    } catch (error) {
      await ring.close();
      throw error;
    }
    return ring;
  }

  /** A temporary directory that lasts as long as the ring. */
  get directory(): string {
    return this.places.directory;
  }

  get port(): number {
    return this.places.port;
  }

  /** The socket of a node, 1 to 3. */
  path(node: number): string {
    return join(this.places.runDirectory, `choraled-${instanceOf(node)}.sock`);
  }

  /** CPU time used so far by the daemons and this process. */
  get processorMicroseconds(): number {
    return processorMicrosecondsOf(this.daemons);
  }

  /** Wake-ups of the daemons' event loops so far. */
  get wakeups(): number {
    return this.daemons.reduce((sum, { pid }) => sum + sleepsOf(pid!), 0);
  }

  /** The messages that the services of all daemons have multicast so far, and the packets that carried them and the token. */
  async traffic(): Promise<{ messages: number; packets: number }> {
    const traffic = { messages: 0, packets: 0 };
    for (const node of NODE_IDS) {
      const control = (this.controls[node] ??= await ControlClient.connect({ path: this.path(node) }));
      const dump = (await control.dump()) as { packing: { sent: number }; transport: { sentDatagrams: number } };
      traffic.messages += dump.packing.sent;
      traffic.packets += dump.transport.sentDatagrams;
    }
    return traffic;
  }

  async close(): Promise<void> {
    this.controls.forEach((control) => control.close());
    for (const daemon of this.daemons) {
      if (daemon.exitCode !== null || daemon.signalCode !== null) continue;
      const ended = once(daemon, 'close');
      daemon.kill('SIGKILL');
      await ended;
    }
    rmSync(this.places.directory, { recursive: true, force: true });
  }
}

/** CPU time used so far by these servers and this process. */
export function processorMicrosecondsOf(servers: readonly ChildProcess[]): number {
  const { user, system } = process.cpuUsage();
  return servers.reduce((sum, { pid }) => sum + microsecondsOf(pid!), user + system);
}

function microsecondsOf(pid: number): number {
  // The second field, the name, may contain spaces; utime and stime are the 12th and 13th fields after it.
  const [, after = ''] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(/\) (?=[A-Z] )/);
  const fields = after.split(' ');
  return (Number(fields[11]) + Number(fields[12])) * TICK_MICROSECONDS;
}

function sleepsOf(pid: number): number {
  const status = readFileSync(`/proc/${pid}/task/${pid}/status`, 'utf8');
  return Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)![1]);
}

function formed(daemon: ChildProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    let log = '';
    const fail = (): void => reject(new Error(`a daemon formed no ring:\n${log.slice(-2000)}`));
    const timer = setTimeout(fail, FORMING_MS);
    daemon.on('close', fail);
    daemon.stderr!.on('data', (chunk: Buffer) => {
      if (log.length < 1e6) log += chunk.toString();
      if (!/Sync members\[3\][^]*Completed service synchronization/.test(log)) return;
      clearTimeout(timer);
      resolve();
    });
  });
}
