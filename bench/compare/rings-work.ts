import { execFileSync, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { inCheckout } from '../checkout.js';
import { configurationOf } from '../ring/cluster-config.js';
import { DaemonProcess } from '../ring/daemon-process.js';
import type { Hosts } from '../ring/hosts.js';
import { median } from '../ring/result.js';
import type { Values } from './figures.js';
import type { Ring, Work } from './plan.js';
import type { Worker } from './worker.js';

/** The nodes of a local group, and of a ring if there are several. */
const GROUP_NODES = 8;
/** Messages that each node keeps in flight in a flood. With 64, four rings are not saturated. */
const WINDOW = 256;
/** Each daemon needs about two seconds of CPU time until the JIT has compiled it, and all share this machine's CPUs. */
const WARM_UP_SECONDS = Math.ceil(80 / availableParallelism());
const WARM_SECONDS = 2;
const TIMEOUT_MS = 180_000;

interface MemberResult {
  readonly local: number;
  readonly wide: number;
  readonly localP50: number;
  readonly wideP50: number;
  readonly errors: number;
}

/** The same programs on one ring or on rings of eight: each is in a group of eight nodes, and in a group of all. */
export class RingsWorker implements Worker {
  private readonly directory = mkdtempSync(join(tmpdir(), 'chorale-rings-'));
  private readonly daemons: DaemonProcess[] = [];
  private readonly members: { readonly child: ChildProcess; readonly lines: AsyncIterator<string> }[] = [];

  static async form(hosts: Hosts, ring: Ring, isDivided: boolean): Promise<RingsWorker> {
    const worker = new RingsWorker();
    try {
      await worker.start(hosts, ring, isDivided ? GROUP_NODES : ring.nodes);
      return worker;
    } catch (error) {
      await worker.close();
      throw error;
    }
  }

  async warmUp(): Promise<void> {
    await this.measure({ kind: 'mixed flood', size: 1000, seconds: WARM_UP_SECONDS });
  }

  async measure(work: Work): Promise<Values> {
    if (work.kind !== 'mixed flood' && work.kind !== 'mixed ping')
      throw new Error(`a ${work.kind} needs no wide group`);
    const start = Date.now() / 1000 + 0.5;
    // The last node of each group pings; it is rarely a gateway.
    const windowOf = (at: number): number =>
      work.kind === 'mixed flood' ? WINDOW : Number((at + 1) % GROUP_NODES === 0);
    this.members.forEach(({ child }, at) =>
      child.stdin!.write(`${start} ${WARM_SECONDS} ${work.seconds} ${windowOf(at)} ${work.size}\n`),
    );
    const results = (await this.nextLines()).map((line) => JSON.parse(line) as MemberResult);
    if (results.some(({ errors }) => errors > 0)) throw new Error('a message was lost or reordered, or a member left');
    const senders = results.filter((_, at) => windowOf(at) > 0);
    const [microsecondsP50, wideMicroseconds] = [
      median(senders.map((one) => one.localP50)),
      median(senders.map((one) => one.wideP50)),
    ];
    return {
      messagesPerSecond: senders.reduce((sum, { local, wide }) => sum + local + wide, 0) / work.seconds,
      microsecondsP50,
      wideMicroseconds,
      wideOverLocal: wideMicroseconds / microsecondsP50,
    };
  }

  async close(): Promise<void> {
    for (const { child } of this.members) child.kill('SIGKILL');
    await Promise.all(this.daemons.map((daemon) => daemon.end()));
    rmSync(this.directory, { recursive: true, force: true });
  }

  private async start(hosts: Hosts, { nodes, transport }: Ring, ringNodes: number): Promise<void> {
    const [program, key] = [join(this.directory, 'member'), join(this.directory, 'rings.key')];
    execFileSync('cc', ['-O2', '-o', program, inCheckout('bench/rings/member.c'), '-lcpg'], { stdio: 'inherit' });
    writeFileSync(key, randomBytes(256), { mode: 0o400 });
    for (let host = 1; host <= nodes; host++) {
      const firstId = host - ((host - 1) % ringNodes);
      const directory = join(this.directory, `${host}`);
      const file = join(directory, 'corosync.conf');
      const addressOf = (id: number): string => hosts.addressOf(id);
      const ring = configurationOf({
        nodes: ringNodes,
        firstId,
        transport,
        addressOf,
        network: hosts.network,
        spinning: false,
      });
      const section = `rings {\n  name: ring${firstId}\n  keyfile: ${key}\n  wide: wide\n  token: 10000\n}\n`;
      mkdirSync(directory);
      writeFileSync(file, ringNodes < nodes ? ring + section : ring);
      this.daemons.push(new DaemonProcess(hosts, 'chorale', host, file, directory));
    }
    for (const daemon of this.daemons) await daemon.onRingOf(ringNodes);
    for (const [at, daemon] of this.daemons.entries()) {
      const child = daemon.spawn(program, `local${Math.floor(at / GROUP_NODES)}`, `${GROUP_NODES}`, `${nodes}`);
      child.stdin!.on('error', () => undefined);
      this.members.push({ child, lines: createInterface({ input: child.stdout! })[Symbol.asyncIterator]() });
    }
    await this.nextLines();
  }

  private async nextLines(): Promise<string[]> {
    const late = setTimeout(() => this.members.forEach(({ child }) => child.kill('SIGKILL')), TIMEOUT_MS);
    const all = await Promise.all(this.members.map(({ lines }) => lines.next()));
    clearTimeout(late);
    if (all.some(({ done }) => done)) throw new Error('a member has ended, or has not answered in time');
    return all.map(({ value }) => value as string);
  }
}
