import { messageOf } from '../../../../core/base/errors.js';
import { ConfigText } from '../../../../core/daemon/config/config-text.js';
import type { Request } from '../../../../core/features/management/engine/contract.js';
import { KeyCoordinator } from '../../../../core/features/management/keys/coordinator.js';
import { maintenanceOf } from '../../../../core/services/maintenance/contract.js';
import { simulatedAddress } from '../../../../core/sdk/testing/core-services.js';
import { openFence } from '../../../../plugins/fence/index.js';
import { range } from '../../../support/effort.js';
import { Refusal, type Operator } from '../operator.js';
import type { ProcedureCluster } from './cluster.js';
import type { Daemon } from './daemon.js';
import { SimulatedKeyHolder } from './key-holder.js';
import { Outages } from './outages.js';
import { Property } from './properties.js';
import { TODAY } from './release.js';
import { fenceMethodOf, serves, votesOf } from './rules.js';
import { CATCH_UP_MS } from './slow-transfers.js';
import { Workloads } from './workloads/index.js';

const REFUSAL_MS = 5000;
/** The stop of a whole cluster has nobody to wait for. */
const STOP_ALL_MS = 5000;
/** The time from a daemon's end to its next start: a restart of the unit, or a reboot. */
const DOWNTIME_MS = [300, 15_000] as const;
/** The others have a new ring by this time after a graceful stop. */
const RING_CHANGE_MS = 50;
/** Whatever keeps `chorale recover` from lowering the expected votes. */
const UNFORCIBLE = /^device \{\nmodel[^}]*\}[^}]*\}\n|^allow_downscale.*\n/m;

/** Runs each command as the calls that `chorale` and the daemon make on the engines. */
export class SimulatedOperator implements Operator {
  readonly outages: Outages;
  readonly workloads: Workloads;
  private listed: number[];
  /** The stopped hosts that have enough to fetch. */
  private readonly farBehind = new Set<number>();
  /** The commands that have not returned, each with what it waits for. */
  private readonly commands = new Set<{ readonly name: string; readonly waitsFor: () => string }>();
  private progressAt = 0;

  constructor(readonly cluster: ProcedureCluster) {
    this.outages = new Outages(cluster);
    this.workloads = new Workloads(cluster, this.outages);
    this.listed = range(1, cluster.setting.size);
  }

  get hosts(): readonly number[] {
    return [...this.listed];
  }

  /** Describes the running commands if none has returned for several catch-ups. */
  get stall(): string | undefined {
    if (this.cluster.now - this.progressAt < 4 * CATCH_UP_MS) return undefined;
    const warnings = new Set(this.cluster.daemons.flatMap((daemon) => daemon.warnings));
    return [...[...this.commands].map(({ name, waitsFor }) => `${name} waits: ${waitsFor()}`), ...warnings].join('; ');
  }

  /** Starts the first hosts and their workloads. */
  async setUp(): Promise<void> {
    await this.outage(async () => void (await Promise.all(this.listed.map((host) => this.boot(host)))));
    await this.awaitService(true);
    await this.awaitHealth();
    await this.workloads.writeBallast(true);
    await this.workloads.timers.set(this.workloads.client!);
  }

  /** After a procedure, exactly the listed hosts run, with one file, no warning and all data. */
  async verify(): Promise<void> {
    const { cluster } = this;
    await this.waitFor('the end of removed nodes', () =>
      cluster.daemons.flatMap(({ id }) => (this.listed.includes(id) ? [] : `node ${id}`)),
    );
    await this.awaitService(true);
    await this.command('the last check', () => this.workloads.verify());
    await this.awaitHealth();
    if (new Set(cluster.daemons.map(({ host }) => host.file)).size > 1) throw new Error('the files differ');
  }

  keepsQuorumWithout(host: number, hasFailed = false): boolean {
    return serves(this.cluster.setting.rule, this.without([host]), this.listed, hasFailed);
  }

  async drain(host: number, from = host): Promise<void> {
    const daemon = this.daemon(from);
    let text = '';
    const waiting = (next: string): void => this.cluster.note(`OPERATOR drain ${host} waits: ${(text = next)}`);
    await this.command(
      `drain ${host}`,
      () => answerOf(daemon, (done) => maintenanceOf(daemon.node.host)!.drain(host, 'stop', { waiting, done })),
      () => text,
    );
    this.daemon(host).isDrained = true;
    this.workloads.check();
  }

  resume(host: number): Promise<void> {
    const daemon = this.daemon(host);
    daemon.isDrained = false;
    return this.command(`resume ${host}`, () =>
      answerOf(daemon, (done) => maintenanceOf(daemon.node.host)!.resume(host, done)),
    );
  }

  async stop(host: number): Promise<void> {
    const { cluster } = this;
    const began = cluster.now;
    const stopped = this.command(`stop ${host}`, () => this.daemon(host).stop());
    const stopsAll = this.outages.isOngoing && cluster.daemons.every(({ isStopping }) => isStopping);
    if (stopsAll) this.workloads.memory.excuseLoss();
    await stopped;
    if (stopsAll && cluster.now - began > STOP_ALL_MS)
      throw new Error(`the stop of all took ${cluster.now - began} ms`);
  }

  async start(host: number, { afterReboot = false } = {}): Promise<void> {
    const { cluster } = this;
    const isAlone = cluster.daemons.length === 0;
    if (!this.farBehind.has(host)) this.writeBallast().catch(() => undefined);
    for (const { id, daemon } of cluster.hosts) if (daemon === undefined) this.farBehind.add(id);
    // Hosts that start much later than the others meet startup fencing, by design.
    await cluster.sleep(isAlone ? cluster.random.uniform(300, 2000) : cluster.random.logUniform(...DOWNTIME_MS));
    this.farBehind.delete(host);
    if (afterReboot) cluster.host(host).reboot();
    await this.boot(host);
  }

  awaitVotes(host: number): Promise<void> {
    return this.waitFor(`status on ${host}`, () => this.missingVotes(host));
  }

  awaitCheck(host: number): Promise<void> {
    return this.waitFor(`status --check on ${host}`, async () => [
      ...(await this.missingVotes(host)),
      ...this.daemon(host).warnings,
    ]);
  }

  awaitService(withMemory = false): Promise<void> {
    const since = this.cluster.now;
    return this.waitFor('service', () => this.workloads.unserved(since, withMemory));
  }

  async join(sponsor: number): Promise<number> {
    const host = this.cluster.hosts.find(({ file }) => file === '')!;
    const { id } = host;
    const nodeId = await this.request(sponsor, { kind: 'add', name: `n${id}`, addresses: [simulatedAddress(id)] });
    if (nodeId !== id) throw new Error(`host ${id} has got the node id ${nodeId}`);
    ({ file: host.file, key: host.key } = this.cluster.host(sponsor));
    this.listed.push(id);
    await this.cluster.sleep(DOWNTIME_MS[0]);
    await this.boot(id);
    await this.awaitJoin(id);
    if (this.cluster.setting.hasFencing)
      await this.pushText(id, host.file.replace('fencing {', `$&\n${fenceMethodOf(id)}`));
    return id;
  }

  async remove(host: number, from: number): Promise<void> {
    const { daemon = { isLeaving: false } } = this.cluster.host(host);
    daemon.isLeaving = this.listed.length > 1;
    await this.request(from, { kind: 'remove', nodeId: host });
    this.listed = this.without([host]);
  }

  async push(from: number): Promise<void> {
    const { host, config } = this.daemon(from);
    const file = new ConfigText(Buffer.from(host.file), 'the new file');
    file.set('totem.token', 5000);
    await this.pushText(from, file.bytes.toString());
    if (this.cluster.daemons.some((daemon) => daemon.config.totem.tokenMs === config.totem.tokenMs))
      throw new Error('a node runs the old file');
  }

  async rotateKey(from: number): Promise<void> {
    const key = '2222222222222222';
    const nodes = this.cluster.daemons.map((daemon) => new SimulatedKeyHolder(daemon));
    const own = nodes.find(({ nodeId }) => nodeId === from)!;
    const coordinator = new KeyCoordinator({
      nodes,
      own,
      absent: new Map(),
      findKey: async (id) => id,
      newKey: () => key,
    });
    await this.command('key rotate', () => coordinator.rotate());
    if (nodes.some(({ state }) => state.installed !== key || state.loaded.join() !== key))
      throw new Error('a node has the old key');
  }

  /** The steps of core/features/management/cli/recover.ts, and where that refuses, those of its message. */
  async recover(survivor: number): Promise<void> {
    const { cluster } = this;
    const gone = this.listed.filter((host) => cluster.host(host).daemon === undefined);
    const isQuorate = (): boolean => this.daemon(survivor).isQuorate;
    if (!isQuorate() && UNFORCIBLE.test(cluster.host(survivor).file)) {
      const survivors = this.without(gone);
      for (const host of survivors) cluster.host(host).file = cluster.host(host).file.replace(UNFORCIBLE, '');
      await Promise.all(survivors.map((host) => this.stop(host)));
      await Promise.all(survivors.map((host) => this.start(host)));
      await this.awaitRing();
    }
    const { votequorum } = this.daemon(survivor);
    const forceQuorum = async (): Promise<void> => {
      if (!isQuorate()) await votequorum.setExpectedVotes(votesOf(cluster.setting.rule, this.without(gone)));
      await this.waitFor('recover', () => (isQuorate() ? [] : ['quorum']));
    };
    await forceQuorum();
    await this.request(survivor, { kind: 'remove', nodeId: gone[0]!, gone });
    this.listed = this.without(gone);
    await forceQuorum();
    await this.waitFor('recover', () => {
      const stopped = this.daemon(survivor).durabilities.filter(({ status }) => status.state !== 'serving');
      for (const one of stopped) if (one.status.code === 'durable-awaits-absent-node') one.acceptLoss(() => undefined);
      return stopped.map(({ status }) => status.text);
    });
    if (!cluster.setting.hasFencing) return;
    // The manual's last step. A node that was not fenced before its removal has no fence method any more.
    const fence = await openFence(cluster.program(survivor));
    const victims = (await fence.status()).nodes.filter(
      ({ nodeId, state }) => gone.includes(nodeId) && state === 'victim',
    );
    for (const { nodeId } of victims) await this.command(`fence ack ${nodeId}`, () => fence.acknowledge(nodeId));
  }

  async install(host: number): Promise<void> {
    this.cluster.host(host).release = TODAY;
  }

  async replaceDisk(host: number): Promise<void> {
    this.cluster.disk(host).clear();
    this.farBehind.add(host);
  }

  fail(hosts: readonly number[]): Promise<void> {
    this.cluster.note(`OPERATOR power failure of ${hosts.join(' ')}`);
    return new Promise((resolve) => {
      void this.outage(async () => {
        for (const host of hosts) this.cluster.cutPower(this.cluster.host(host));
        resolve(await this.awaitRing());
      });
    });
  }

  outage(steps: () => Promise<void>): Promise<void> {
    return this.outages.during(() => steps().then(() => this.awaitService()));
  }

  async refused(command: () => Promise<unknown>): Promise<void> {
    const { cluster } = this;
    const files = (): string => cluster.hosts.map(({ file }) => file).join();
    const [began, before] = [cluster.now, files()];
    const outcome = await command().then(
      () => 'the command has succeeded',
      (error: unknown) => error,
    );
    const violate = (text: string): void => cluster.violate(Property.REFUSES, `${text}: ${messageOf(outcome)}`);
    if (!(outcome instanceof Refusal)) violate('no refusal');
    if (cluster.now - began > REFUSAL_MS) violate(`it took ${Math.round(cluster.now - began)} ms`);
    if (files() !== before) violate('a file has changed');
  }

  /** The end of `chorale join`. */
  private async awaitJoin(host: number): Promise<void> {
    await this.request(host, { kind: 'ready' });
  }

  protected daemon(host: number): Daemon {
    const { daemon } = this.cluster.host(host);
    if (daemon === undefined) throw new Refusal(`no daemon runs on host ${host}`);
    return daemon;
  }

  protected waitFor(name: string, check: () => string[] | Promise<string[]>): Promise<void> {
    let obstacles: string[] = [];
    return this.command(
      name,
      () => this.cluster.when(async () => (obstacles = await check()).length === 0),
      () => obstacles.join(', '),
    );
  }

  /** One entry stands for seconds of changes. A member that missed one in flight would fetch far more than can really be in flight. */
  private async writeBallast(): Promise<void> {
    await this.cluster.sleep(RING_CHANGE_MS);
    await this.workloads.writeBallast(false);
  }

  private without(hosts: readonly number[]): number[] {
    return this.listed.filter((host) => !hosts.includes(host));
  }

  /** Starts a host without any downtime. */
  async boot(host: number): Promise<void> {
    const { cluster, workloads } = this;
    void workloads.begin(await this.command(`start ${host}`, () => cluster.boot(cluster.host(host), workloads.equip)));
  }

  private async awaitHealth(): Promise<void> {
    for (const host of this.listed) await this.awaitCheck(host);
  }

  private awaitRing(): Promise<void> {
    const { daemons } = this.cluster;
    const isOnRing = ({ node }: Daemon): boolean =>
      node.state === 'operational' && node.members.length === daemons.length;
    return this.waitFor('a new ring', () => daemons.flatMap((daemon) => (isOnRing(daemon) ? [] : `node ${daemon.id}`)));
  }

  private async missingVotes(host: number): Promise<string[]> {
    const { node, listed, isQuorate } = this.daemon(host);
    if (node.state !== 'operational' || node.members.join() !== listed.join()) return [`a ring of ${listed.join(' ')}`];
    return [
      ...(isQuorate ? [] : ['quorum']),
      ...((await this.daemon(host).lacksDeviceVote()) ? ["the device's vote"] : []),
    ];
  }

  private async pushText(from: number, text: string): Promise<void> {
    const version = Number(this.daemon(from).config.totem.configVersion);
    await this.request(from, { kind: 'push', text: btoa(text), version, allowDown: false });
  }

  /** Resolves to the id of the node that has changed. */
  private async request(host: number, request: Request): Promise<number> {
    const file = this.daemon(host).file!;
    const name = `${request.kind}${'nodeId' in request ? ` ${request.nodeId}` : ''} on ${host}`;
    const outcome = await this.command(
      name,
      () => file.request(request),
      () => file.waitsFor,
    );
    if (outcome.kind === 'applied') return outcome.nodeId;
    throw new (outcome.kind === 'refused' ? Refusal : Error)(`${name} is ${outcome.kind}: ${outcome.reason}`);
  }

  private async command<Result>(name: string, run: () => Promise<Result>, waitsFor = () => ''): Promise<Result> {
    const command = { name, waitsFor };
    this.cluster.note(`OPERATOR ${name}`);
    this.cluster.commandCount++;
    this.commands.add(command);
    try {
      return await run();
    } finally {
      this.cluster.note(`OPERATOR ${name} has returned`);
      this.commands.delete(command);
      this.progressAt = this.cluster.now;
    }
  }
}

async function answerOf(daemon: Daemon, call: (done: (refusal?: string) => void) => void): Promise<void> {
  const refusal = await Promise.race([new Promise(call), daemon.ended.then(() => 'the daemon has ended')]);
  if (refusal !== undefined) throw new Refusal(`node ${daemon.id}: ${refusal}`);
}
