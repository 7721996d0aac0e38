import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { B_01_01, daemonBindings } from 'chorale/sdk';
import { Lab } from '../../interop/lab.js';
import type { Daemon } from '../../interop/lab.js';
import { MsgLibrary } from '../../../plugins/msg/index.js';
import { eventually } from '../../support/wait.js';
import { SERVICES } from './checks.js';
import type { Calm, Entry, History, Pause, ProgramLog, Trial } from './history.js';
import { Network } from './network.js';
import { faultText } from './schedule.js';
import type { Fault } from './schedule.js';
import { now } from './writing.js';

/** Built, as the daemons are: while a cluster is under faults nobody should wait for a compiler. */
const PROGRAM = fileURLToPath(new URL('../../../dist/spec-tests/long/faults/program.js', import.meta.url));

/** A client program in a process of its own, and what it wrote. */
class Program implements ProgramLog {
  readonly entries: Entry[] = [];
  readonly program: string;
  killed?: number;
  private readonly child: ChildProcess;
  private rest = '';

  constructor(
    readonly node: number,
    number: number,
    socket: string,
  ) {
    this.program = `client ${number}`;
    this.child = spawn(process.execPath, [PROGRAM, socket, `${node}`, `${number}`], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.child.stdout!.on('data', (chunk: Buffer) => {
      const lines = (this.rest + chunk.toString()).split('\n');
      this.rest = lines.pop()!;
      for (const line of lines) this.entries.push(JSON.parse(line) as Entry);
    });
  }

  signal(name: NodeJS.Signals): void {
    this.child.kill(name);
  }

  tell(word: string): void {
    this.child.stdin!.write(`${word}\n`);
  }

  async gone(): Promise<void> {
    if (this.child.stdout!.closed) return;
    await once(this.child, 'close');
  }

  async kill(): Promise<void> {
    if (this.killed !== undefined) return;
    this.killed = now();
    this.signal('SIGKILL');
    await this.gone();
  }

  isServedSince(from: number): boolean {
    return SERVICES.every((service) =>
      this.entries.some((entry) => entry.is === 'served' && entry.service === service && entry.from >= from),
    );
  }
}

/** Daemons and their clients on hosts of the laboratory, and what is done to them. */
export class FaultyCluster {
  readonly lab: Lab;
  private readonly daemons: Daemon[];
  private readonly network: Network;
  private readonly programs: Program[] = [];
  private readonly calms: Calm[] = [];
  private readonly trials: Trial[] = [];
  private readonly pauses: Pause[] = [];
  /** Faults that keep a daemon from being there, or from running, with when they began. */
  private readonly down = new Set<Fault>();
  private readonly stopped = new Map<Fault, number>();
  /** Daemons that ended although nobody ended them. */
  readonly failed: string[] = [];

  constructor(nodes: number) {
    const services = ['chorale/lck', 'chorale/ckpt', 'chorale/msg'];
    this.lab = new Lab({ nodes, transport: 'udpu', services, clientsOutside: true });
    this.daemons = this.lab.start(...Array<'chorale'>(nodes).fill('chorale'));
    this.network = new Network(nodes);
  }

  get history(): History {
    const { programs, calms, trials, pauses } = this;
    return { programs, calms, trials, pauses };
  }

  async start(): Promise<void> {
    await this.lab.oneRing();
    for (const { host } of this.daemons) this.startProgram(host);
    await this.calm(60_000);
  }

  async begin(fault: Fault): Promise<void> {
    switch (fault.kind) {
      case 'kill':
      case 'stop':
        this.down.add(fault);
        // One that is asked to end may be frozen, and not hear of it until it goes on.
        this.daemon(fault).signal(fault.kind === 'kill' ? 'SIGKILL' : 'SIGTERM');
        return;
      case 'pause':
      case 'freeze':
        this.stopped.set(fault, now());
        this.daemon(fault).signal('SIGSTOP');
        if (fault.kind === 'freeze') this.program(fault.node).signal('SIGSTOP');
        return;
      case 'kill client':
        return this.program(fault.node).kill();
      default:
        return this.network.begin(fault);
    }
  }

  async end(fault: Fault): Promise<void> {
    switch (fault.kind) {
      case 'kill':
      case 'stop':
        await this.daemon(fault).ended();
        this.down.delete(fault);
        if (![...this.down].some((other) => 'node' in other && other.node === fault.node)) this.daemon(fault).start();
        return;
      case 'pause':
      case 'freeze':
        return this.goOn(fault);
      case 'kill client':
        if (this.program(fault.node).killed !== undefined) this.startProgram(fault.node);
        return;
      default:
        return this.network.end(fault);
    }
  }

  /** Has one fault last for so long. */
  async endure(fault: Fault, forMs: number): Promise<void> {
    await this.begin(fault);
    const from = now();
    await sleep(forMs);
    this.trials.push({ from, to: now(), fault: faultText(fault) });
    await this.end(fault);
  }

  /** Waits until all services answer all programs again, at most for so long. */
  async calm(patienceMs: number): Promise<void> {
    const from = now();
    for (const daemon of this.daemons) {
      if (daemon.running) continue;
      const last = daemon.output.since(Math.max(0, daemon.output.count - 5)).join('\n');
      this.failed.push(`node ${daemon.host} ended by itself with ${await daemon.ended()}; its last lines:\n${last}`);
      daemon.start();
    }
    const living = this.programs.filter(({ killed }) => killed === undefined);
    await eventually('answers', () => living.every((program) => program.isServedSince(from)), patienceMs).catch(
      () => undefined,
    );
    this.calms.push({ from, to: now() });
  }

  /** The programs ask for nothing new, and read what is left. */
  async finish(): Promise<void> {
    const living = this.programs.filter(({ killed }) => killed === undefined);
    for (const program of living) program.tell('quiet');
    const msg = await new MsgLibrary(daemonBindings({ path: this.daemons[0]!.socket })).initialize({}, B_01_01);
    await eventually('the rest of the queue to be read', async () => {
      const { usage } = await msg.queueStatusGet('jobs');
      return usage.every(({ numberOfMessages }) => numberOfMessages === 0);
    });
    await msg.finalize();
    // The last one was taken, and may not have been written down yet.
    await sleep(1000);
    for (const program of living) program.tell('end');
    await Promise.all(living.map((program) => program.gone()));
  }

  async close(): Promise<void> {
    await Promise.all(this.programs.map((program) => program.kill()));
    await this.lab.close();
  }

  private startProgram(node: number): void {
    this.programs.push(new Program(node, this.programs.length + 1, this.daemons[node - 1]!.socket));
  }

  private daemon({ node }: { readonly node: number }): Daemon {
    return this.daemons[node - 1]!;
  }

  /** The node's last one. */
  private program(node: number): Program {
    return this.programs.findLast((program) => program.node === node)!;
  }

  private goOn(fault: Fault & { readonly node: number }): void {
    const from = this.stopped.get(fault)!;
    this.stopped.delete(fault);
    this.pauses.push({ node: fault.node, from, to: now() });
    const others = [...this.stopped.keys()].filter((other) => 'node' in other && other.node === fault.node);
    if (others.length === 0) this.daemon(fault).signal('SIGCONT');
    if (!others.some(({ kind }) => kind === 'freeze')) this.program(fault.node).signal('SIGCONT');
  }
}
