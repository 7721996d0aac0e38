import { readFileSync, rmSync } from 'node:fs';
import { openCfg } from 'chorale/cfg';
import { keyIdOf } from '../../../core/daemon/encryption/secret.js';
import type { ClusterSettings } from '../interop/lab-configuration.js';
import type { Daemon } from '../interop/lab.js';
import { SatelliteLab } from '../interop/satellite-lab.js';
import { eventually } from '../../support/wait.js';
import { Application } from './application.js';
import { ClientProcess } from './client-process.js';
import { SATELLITE_BASE, type Exit, type Pause } from './history.js';
import { Network } from './network.js';
import { CpuWaits, processTree, signalIfAlive } from './processes.js';
import type { Fault, Hosts } from './schedule.js';
import { now } from './writing.js';

const SATELLITES = 2;
const SERVICES = ['lck', 'ckpt', 'msg', 'amf'].map((name) => `chorale/${name}`);

export interface ClusterOptions extends Pick<ClusterSettings, 'nodes' | 'token' | 'totem'> {
  readonly encryption: readonly [cipher: string, hash: string];
  /** The interval between a client's changes of the cluster map. */
  readonly mapEveryMs: number;
  /** Other plugins than the SA Forum's, and another client program below spec-tests. */
  readonly services?: readonly string[];
  readonly program?: string;
}

/** A pause or freeze that has not ended. */
interface Suspension {
  readonly node: number;
  readonly from: number;
  readonly pids: readonly number[];
}

/** Ring nodes on two encrypted links, satellites, a client on each of them and an application; and the faults that can strike them. */
export class FaultyCluster {
  readonly hosts: Hosts;
  readonly application: Application;
  /** By host: ring nodes, then satellites. */
  readonly daemons: Daemon[];
  readonly clients: ClientProcess[] = [];
  readonly pauses: Pause[] = [];
  readonly exits: Exit[] = [];
  readonly cpu: CpuWaits;
  private readonly lab: SatelliteLab;
  private readonly network: Network;
  /** The faults that keep a daemon from being started. */
  private readonly down = new Map<Fault, number>();
  private readonly suspensions = new Map<Fault, Suspension>();

  constructor(private readonly options: ClusterOptions) {
    const all = Array.from({ length: options.nodes + SATELLITES }, (_, i) => i + 1);
    const ring = all.slice(0, options.nodes);
    this.hosts = { ring, satellites: all.slice(options.nodes) };
    const settings = { ...options, transport: 'knet', networks: 2, services: options.services ?? SERVICES } as const;
    const lab = (this.lab = new SatelliteLab(all.length, undefined, true, settings));
    this.application = new Application(lab);
    this.network = new Network(all.length);
    this.daemons = all.map((host) => (ring.includes(host) ? lab.daemon(host, 'chorale') : lab.satellite(host, ring)));
    for (const daemon of this.daemons) daemon.start();
    for (const host of all) this.startClient(host);
    this.cpu = new CpuWaits(() => new Map(all.map((host) => [this.nodeIdOf(host), this.processesOf(host)])));
  }

  get ringDaemons(): Daemon[] {
    return this.daemons.slice(0, this.options.nodes);
  }

  get livingClients(): ClientProcess[] {
    return this.clients.filter(({ isKilled }) => !isKilled);
  }

  /** The id of the key in the nodes' key file. */
  get fileKey(): string {
    return keyIdOf(...this.options.encryption, readFileSync(this.lab.keyFile));
  }

  nodeIdOf(host: number): number {
    return host > this.options.nodes ? SATELLITE_BASE + host : host;
  }

  async begin(fault: Fault): Promise<void> {
    switch (fault.kind) {
      case 'kill':
      case 'stop':
        this.down.set(fault, fault.node);
        // One that is asked to end may be frozen, and not hear of it until it goes on.
        this.daemon(fault.node).signal(fault.kind === 'kill' ? 'SIGKILL' : 'SIGTERM');
        this.exits.push({ node: this.nodeIdOf(fault.node), at: now(), isKill: fault.kind === 'kill' });
        return;
      case 'pause':
      case 'freeze':
        return this.suspend(fault);
      case 'kill client':
        return this.client(fault.node).kill();
      case 'kill component':
        return this.killComponent();
      case 'rotate key':
        this.lab.makeKey();
        return this.reload(fault.node);
      default:
        return this.network.begin(fault);
    }
  }

  async end(fault: Fault): Promise<void> {
    switch (fault.kind) {
      case 'kill':
      case 'stop':
        await this.daemon(fault.node).ended();
        if (fault.kind === 'kill' && fault.losesDisk) rmSync(this.lab.file(`${fault.node}/state`), { recursive: true });
        this.down.delete(fault);
        if (![...this.down.values()].includes(fault.node)) this.daemon(fault.node).start();
        return;
      case 'pause':
      case 'freeze':
        return this.resume(fault);
      case 'kill client':
        if (this.client(fault.node).isKilled) this.startClient(fault.node);
        return;
      case 'kill component':
      case 'rotate key':
        return;
      default:
        return this.network.end(fault);
    }
  }

  /** Reloads the configuration of a node's ring. Tries again until the node has confirmed it. */
  async reload(host: number): Promise<void> {
    const reload = async (): Promise<true> => {
      await using cfg = await openCfg({ path: this.daemon(host).socket });
      await cfg.reload();
      return true;
    };
    await eventually(`a reload on node ${host}`, () => reload().catch(() => false));
  }

  /** Resolves when any node installs a ring, or after `maxMs`. */
  async nextRing(maxMs: number): Promise<void> {
    const signal = AbortSignal.timeout(maxMs);
    await Promise.race(this.ringDaemons.map(({ output }) => output.next(/A new membership/, signal)));
  }

  /** @param logs a directory for the daemons' logs */
  async close(logs?: string): Promise<void> {
    this.cpu.close();
    await Promise.all(this.clients.map((client) => client.kill()));
    await this.lab.close(logs);
  }

  private startClient(host: number): void {
    const [path, node, { mapEveryMs }] = [this.daemon(host).socket, this.nodeIdOf(host), this.options];
    this.clients.push(
      new ClientProcess({ path, node, number: this.clients.length + 1, mapEveryMs }, this.options.program),
    );
  }

  private daemon(host: number): Daemon {
    return this.daemons[host - 1]!;
  }

  /** The host's last one. */
  private client(host: number): ClientProcess {
    return this.clients.findLast(({ log }) => log.node === this.nodeIdOf(host))!;
  }

  /** The host's daemon and client, as far as they exist. */
  private processesOf(host: number): number[] {
    const [daemon, client] = [this.daemon(host), this.client(host)];
    return [...(daemon.running ? [daemon.pid] : []), ...(client.isKilled ? [] : [client.pid])];
  }

  private suspend(fault: Extract<Fault, { kind: 'pause' | 'freeze' }>): void {
    const { node, kind } = fault;
    const pids: number[] = [];
    this.suspensions.set(fault, { node: this.nodeIdOf(node), from: now(), pids });
    for (const root of this.processesOf(node)) {
      for (const pid of processTree(root)) {
        if (kind === 'pause' && pid !== this.daemon(node).pid) continue;
        signalIfAlive(pid, 'SIGSTOP');
        pids.push(pid);
      }
    }
  }

  private resume(fault: Fault): void {
    const { node, from, pids } = this.suspensions.get(fault)!;
    this.suspensions.delete(fault);
    const held = [...this.suspensions.values()].flatMap((other) => other.pids);
    for (const pid of pids) if (!held.includes(pid)) signalIfAlive(pid, 'SIGCONT');
    this.pauses.push({ node, from, to: now(), isFreeze: fault.kind === 'freeze' });
  }

  private killComponent(): void {
    const copy = this.application.copies.at(-1);
    if (copy === undefined) return;
    // The process may have ended, and its pid may be another one's by now.
    const isRunning = this.processesOf(copy.node).some((root) => [...processTree(root)].includes(copy.pid));
    if (isRunning) signalIfAlive(copy.pid, 'SIGKILL');
  }
}
