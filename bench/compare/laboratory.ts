import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { callersIn } from '../calls/c-callers.js';
import { inCheckout } from '../checkout.js';
import { MemberGroup } from '../cpg/member-group.js';
import { isLayout } from '../distance/layouts.js';
import { JGroupsGroup, JVM_BYTES } from '../jgroups/jgroups-group.js';
import { runChorale } from '../ring/chorale-cluster.js';
import { runCorosync } from '../ring/corosync-cluster.js';
import type { System } from '../ring/daemon-process.js';
import { NetlabHosts } from '../ring/hosts.js';
import { readScheduling, schedulingText, statusField } from '../ring/proc.js';
import type { Measured } from '../ring/result.js';
import { ClientWorker } from './client-work.js';
import { CoordinationWorker } from './coordination-work.js';
import { CurveWorker } from './curve-work.js';
import { DaemonRing } from './daemon-ring.js';
import { DistanceWorker } from './distance-work.js';
import type { Values } from './figures.js';
import { GroupWorker } from './group-work.js';
import { LibraryWorker } from './library-work.js';
import { OpenaisRing, type Openais } from './openais-ring.js';
import type { Programs } from './other-build.js';
import {
  COORDINATION_RING,
  CURVE_RING,
  LARGE_STATE_RING,
  DIVIDED_RING,
  LIBRARIES_RING,
  RATES_RING,
  counterpartOn,
  groupWarmUpSeconds,
  isMembersRing,
  isServicesRing,
  nameOf,
  needsWarmUp,
  type Job,
  type Peer,
  type Step,
} from './plan.js';
import { runPluginLoad } from './plugin-load.js';
import { RatesWorker } from './rates-work.js';
import type { Measurement } from './results.js';
import { RingsWorker } from './rings-work.js';
import { ServiceWorker } from './service-work.js';
import { watchStolenTime } from './stolen-time.js';
import type { Worker } from './worker.js';

/**
 * The initial estimate of Corosync's load throughput in bytes per second, shared by the nodes. The length of its load is a message
 * count.
 */
const FIRST_ESTIMATE = {
  udpu: 60e6,
  udp: 60e6,
  knet: 6e6,
  'sealed knet': 5e6,
  iba: 0,
  'gcm knet': 0,
  'gcm udpu': 0,
  'gcm iba': 0,
};
/** Factor for the next estimate after a load that did not finish. */
const RETRY_FACTOR = 0.1;
/** Upper bound for the memory of a node of either system. */
const NODE_BYTES = 150e6;
/** The SCHED_RR priority that the daemons of both systems set by default. */
const DEFAULT_PRIORITY = 99;
/** The member of `chorale/cpg`, of this build. */
const MEMBER = fileURLToPath(new URL('../cpg/member.js', import.meta.url));

/** The hosts on which steps run, one per node, and the measurement programs. */
export class Laboratory {
  private readonly directory = mkdtempSync(join(tmpdir(), 'chorale-compare-'));
  /** The libcpg programs: a single client, either end of a request and its reply, a group member, and one with an offered load. */
  private readonly client = join(this.directory, 'cpg-bench');
  private readonly reply = join(this.directory, 'reply');
  private readonly member = join(this.directory, 'member');
  private readonly offered = join(this.directory, 'offered');
  private readonly switch = join(this.directory, 'switch');
  /** Unlike /tmp, /var/tmp is on a disk. */
  private dataDirectory: string | undefined;
  private hosts: NetlabHosts | undefined;
  private nodes = 0;
  private closed = false;
  /** Messages per second of the last load of each kind. */
  private readonly estimates = new Map<string, number>();
  private readonly schedulings: Record<System, Set<string>> = { chorale: new Set(), corosync: new Set() };

  /** Throws if the laboratory or libcpg is missing. `realTime` leaves the daemons at their default priority. */
  constructor(
    private readonly realTime: boolean,
    private readonly otherBuild?: Programs,
    private readonly openais?: Openais,
  ) {
    this.hostsOf(1);
    const compile = (program: string, source: string): void => {
      execFileSync('cc', ['-O2', '-o', program, inCheckout(source), '-lcpg', '-lpthread', '-lm'], { stdio: 'inherit' });
    };
    compile(this.client, 'spec-tests/support/lab/cpg-bench.c');
    compile(this.reply, 'bench/cpg/reply.c');
    compile(this.member, 'bench/cpg/member.c');
    compile(this.offered, 'bench/cpg/offered.c');
    compile(this.switch, 'bench/distance/switch.c');
  }

  /** The observed scheduling policy of both systems' daemons. */
  get scheduling(): string {
    const { chorale, corosync } = this.schedulings;
    const [ours, theirs] = [[...chorale].join(' or '), [...corosync].join(' or ')];
    if (ours === theirs || theirs === '') return ours;
    return ours === '' ? theirs : `${ours} (Chorale) and ${theirs} (Corosync): NOT ALIKE`;
  }

  /** Runs all jobs of a step and reports each, including failures. After a failure the remaining jobs run on a fresh ring. */
  async run(step: Step, tell: (measurement: Measurement) => void): Promise<void> {
    let worker: Worker | undefined;
    let warm = false;
    try {
      for (const job of step.jobs) {
        const what = { ring: step.ring.name, work: nameOf(job.work), system: step.system, run: step.run };
        let stolen = watchStolenTime();
        try {
          let values: Values;
          if (job.work.kind === 'load') {
            values = await this.load(step, job.work);
          } else {
            if (worker === undefined) {
              worker = await this.form(step);
              warm = false;
            }
            if (needsWarmUp(job.work) && !warm) {
              await worker.warmUp?.();
              warm = true;
            }
            stolen = watchStolenTime();
            values = await worker.measure(job.work);
          }
          tell({ ...what, values, stolenPercent: stolen() });
        } catch (error) {
          if (this.closed) throw error;
          tell({ ...what, error: (error as Error).message, stolenPercent: stolen() });
          await worker?.close?.();
          worker = undefined;
        }
      }
    } finally {
      await worker?.close?.();
    }
  }

  /** The other build does the work of one of this build's peers, with its own programs. */
  private roleIn({ ring, system }: Step): { peer: Exclude<Peer, 'other build'>; programs?: Programs | undefined } {
    return system === 'other build' ? { peer: counterpartOn(ring)!, programs: this.otherBuild } : { peer: system };
  }

  private async form(step: Step): Promise<Worker> {
    const { ring } = step;
    const { peer, programs } = this.roleIn(step);
    const hosts = this.hostsOf(ring.nodes);
    this.dataDirectory ??= mkdtempSync('/var/tmp/chorale-compare-');
    if (isLayout(ring)) {
      const system = peer === 'chorale' ? peer : ring.rival;
      const worker = await DistanceWorker.form({
        hosts,
        layout: ring,
        system,
        realTime: this.realTime,
        directory: this.dataDirectory,
        programs: { switch: this.switch, reply: this.reply, choraled: programs?.choraled },
      });
      if (system !== 'etcd') for (const one of worker.daemons!.scheduling) this.schedulings[system].add(one);
      return worker;
    }
    if (ring === COORDINATION_RING || ring === LARGE_STATE_RING || peer === 'etcd' || peer === 'nats') {
      return new CoordinationWorker(hosts, peer, this.dataDirectory, this.realTime, programs?.coordination);
    }
    if (ring === DIVIDED_RING || peer === 'four rings') return RingsWorker.form(hosts, ring, peer === 'four rings');
    if (ring === LIBRARIES_RING || peer === 'openais') {
      const callers = await callersIn(this.directory);
      if (peer !== 'openais')
        return new LibraryWorker([callers], await DaemonRing.form(hosts, 'chorale', ring, this.realTime));
      const program = ['env', `LD_LIBRARY_PATH=${this.openais!.prefix}/lib`, callers];
      return new LibraryWorker(program, await OpenaisRing.form(hosts, ring.nodes, this.openais!, this.realTime));
    }
    if (peer === 'redis') return new ServiceWorker(hosts, peer);
    if (isServicesRing(ring))
      return new ServiceWorker(hosts, ring.transport === 'udpu' ? 'udpu' : 'encrypted', this.realTime);
    const warmUp = groupWarmUpSeconds(peer);
    if (peer === 'jgroups') {
      needMemory(ring.nodes, JVM_BYTES);
      const encrypted = ring.transport === 'sealed knet';
      return new GroupWorker(JGroupsGroup.start(hosts, ring.nodes, encrypted, join(this.directory, 'jgroups')), warmUp);
    }
    const system = peer === 'chorale/cpg' ? 'chorale' : peer;
    const parent = ring === RATES_RING ? this.dataDirectory : undefined;
    const daemons = await DaemonRing.form(hosts, system, ring, this.realTime, programs?.choraled, parent);
    for (const one of daemons.scheduling) this.schedulings[system].add(one);
    if (ring === RATES_RING) return new RatesWorker(daemons, programs?.choraled);
    if (ring === CURVE_RING) return new CurveWorker(this.offered, daemons);
    if (!isMembersRing(ring)) return new ClientWorker(this.client, this.reply, daemons);
    try {
      const program = peer === 'chorale/cpg' ? [process.execPath, programs?.member ?? MEMBER] : [this.member];
      return new GroupWorker(await MemberGroup.beside(daemons.daemons, ...program), warmUp, daemons);
    } catch (error) {
      await daemons.close();
      throw error;
    }
  }

  private async load(
    step: Step,
    { size, seconds, warmUp = 0, isPlugin }: Job['work'] & { kind: 'load' },
  ): Promise<Values> {
    const { ring } = step;
    const { peer: system, programs } = this.roleIn(step);
    const hosts = this.hostsOf(ring.nodes);
    const { nodes, transport } = ring;
    // The priority is raised only after the ring has formed, because 32 real-time Corosync daemons on two CPUs form none.
    const onFormed = (pids: readonly number[]): void => {
      for (const pid of pids) {
        if (this.realTime) execFileSync('chrt', ['--all-tasks', '--rr', '--pid', `${DEFAULT_PRIORITY}`, `${pid}`]);
        this.schedulings[system === 'chorale' ? system : 'corosync'].add(schedulingText(readScheduling(pid)));
      }
    };
    const options = { nodes, transport, seconds, onFormed };
    if (system === 'chorale') {
      if (isPlugin) return runPluginLoad(hosts, ring, { warmUp, seconds, onFormed, choraled: programs?.choraled });
      const own = { warmUp, segmentation: true, nodeFlags: [], program: programs?.load };
      return valuesOf(await runChorale(hosts, { ...options, ...own }, size));
    }
    const kind = `${ring.name} ${size}`;
    const estimate = this.estimates.get(kind) ?? FIRST_ESTIMATE[transport] / size / nodes;
    this.estimates.set(kind, estimate * RETRY_FACTOR);
    const measured = await runCorosync(hosts, options, size, estimate);
    this.estimates.set(kind, measured.messagesPerSecond);
    return valuesOf(measured);
  }

  private hostsOf(nodes: number): NetlabHosts {
    if (this.closed) throw new Error('the laboratory is closed');
    needMemory(nodes, NODE_BYTES);
    if (this.hosts === undefined || this.nodes !== nodes) {
      this.hosts = new NetlabHosts(nodes);
      this.nodes = nodes;
    }
    return this.hosts;
  }

  /** Kills all processes on the hosts and removes the hosts. A running step rejects. */
  close(): void {
    if (this.closed) return;
    this.closed = true;
    this.hosts?.close();
    for (const directory of [this.directory, this.dataDirectory]) {
      if (directory !== undefined) rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
    }
  }
}

/** Throws if the nodes would not fit into memory, where the OOM killer could end unrelated processes. */
function needMemory(nodes: number, bytesEach: number): void {
  const available = statusField(readFileSync('/proc/meminfo', 'utf8'), 'MemAvailable') ?? Infinity;
  if (available >= nodes * bytesEach) return;
  const [needed, has] = [nodes * bytesEach, available].map((bytes) => `${(bytes / 1e9).toFixed(1)} GB`);
  throw new Error(`${nodes} nodes need ${needed} of memory, and ${has} are available`);
}

function valuesOf(measured: Measured): Values {
  const { messagesPerSecond, megabytesPerSecond, cpuMicrosecondsPerDelivery, peakMegabytes } = measured;
  const { retransmitted, dropped } = measured;
  return {
    messagesPerSecond,
    megabytesPerSecond,
    // Real-time daemons can keep this process from sampling them before they exit.
    ...(cpuMicrosecondsPerDelivery > 0 && { cpuMicroseconds: cpuMicrosecondsPerDelivery }),
    peakMegabytes,
    ...(retransmitted === undefined ? {} : { retransmitted }),
    ...(dropped === undefined ? {} : { dropped }),
  };
}
