import type { QuorumEngine } from '../../../core/services/quorum/engine.js';
import type { MachineCluster } from '../../../core/sdk/testing/configured/cluster.js';
import type { SimDaemon } from '../../../core/sdk/testing/configured/daemon.js';
import { addService } from '../../../plugins/amf/cli/service.js';
import { CmanClient } from '../../../plugins/cman/client.js';
import type { CmanEngine } from '../../../plugins/cman/engine.js';
import type { Setting } from '../../plugins/fence/search/history.js';
import { AmfFileOperator, AmfOperator, SECOND } from './amf-operator.js';
import { isExposed, kindOf } from './configuration.js';
import { edited } from './files.js';
import { registers } from './registers.js';

/** Each command resolves when the daemon of that node has answered it. */
export interface Operator {
  /** Makes the checker's application and the defined service run. */
  setUp(): Promise<void>;
  /** `chorale reload`, with the same settings. */
  reload(node: number): Promise<unknown>;
  /** Gives all nodes a changed file. */
  push(node: number): Promise<void>;
  /** Replaces the code of the defined service. */
  deploy(node: number): Promise<void>;
  /** Adds the second application. */
  add(node: number): Promise<void>;
  remove(node: number): Promise<void>;
  daemonStarted?(daemon: SimDaemon): void;
  /** A daemon has exited. Returns whether the manual has a cause for that, and follows its remedy on the running nodes. */
  remedyExit?(exited: SimDaemon, running: readonly SimDaemon[]): boolean;
  repeatFailedReload?(running: readonly SimDaemon[]): void;
  /** The remedies in progress. The daemon that has exited is started only after them. */
  readonly remedies?: number;
}

const versionOf = ({ config }: SimDaemon): number => Number(config.totem.configVersion);

export function operatorOf(setting: Setting, cluster: MachineCluster): Operator {
  const kind = kindOf(setting);
  const amf = new (isExposed(setting) ? AmfFileOperator : AmfOperator)(cluster, setting.method === 'none');
  if (kind === 'init') return new ManagedOperator(cluster, amf);
  return kind === 'cman'
    ? new CmanOperator(cluster, setting.manager === 'amf' ? amf : undefined)
    : new ManualOperator(cluster, amf);
}

/** Loads or unloads a service. */
function withOtherServices(text: string): string {
  const section = 'service {\nname: chorale/evt\n}\n';
  return text.includes(section) ? text.replace(section, '') : text + section;
}

/** `chorale plugin restart`, in place of a deployment, which only the file of `init` allows. */
async function restartPlugin(daemon: SimDaemon): Promise<void> {
  const { host } = daemon.node;
  await Promise.race([host.prepareUnload('registers'), daemon.ended]);
  if (daemon.isRunning) host.restart('registers');
}

/** The operator of a cluster that `chorale init` has created. */
class ManagedOperator implements Operator {
  constructor(
    private readonly cluster: MachineCluster,
    private readonly amf: AmfOperator,
  ) {}

  async setUp(): Promise<void> {
    const { cluster } = this;
    await cluster.settled(this.deploy(1));
    await cluster.settled(
      cluster.daemon(1).push(edited(cluster.machine(1).configuration, (file) => addService(file, false))),
    );
    await cluster.formed(...cluster.nodeIds);
    await this.amf.setUp();
  }

  reload(node: number): Promise<unknown> {
    return this.cluster.daemon(node).reload();
  }

  push(node: number): Promise<void> {
    const { cluster } = this;
    return cluster
      .daemon(node)
      .push(withOtherServices(cluster.machine(node).configuration), { allowDown: true, force: true });
  }

  deploy(node: number): Promise<void> {
    return this.cluster.daemon(node).deploy(registers());
  }

  add(node: number): Promise<void> {
    return this.amf.configure(node, SECOND, true);
  }

  remove(node: number): Promise<void> {
    return this.amf.configure(node, SECOND, false);
  }
}

/** The operator of pcs's file or an openais.conf, who edits it on all hosts. */
class ManualOperator implements Operator {
  constructor(
    private readonly cluster: MachineCluster,
    private readonly amf: AmfOperator,
  ) {}

  setUp(): Promise<void> {
    return this.amf.setUp();
  }

  reload(node: number): Promise<unknown> {
    return this.cluster.daemon(node).reload();
  }

  async push(node: number): Promise<void> {
    for (const machine of this.cluster.nodeIds.map((id) => this.cluster.machine(id)))
      machine.configuration = withOtherServices(machine.configuration);
    await this.cluster.daemon(node).reload({ force: true });
  }

  deploy(node: number): Promise<void> {
    return restartPlugin(this.cluster.daemon(node));
  }

  add(node: number): Promise<void> {
    return this.amf.configure(node, SECOND, true);
  }

  remove(node: number): Promise<void> {
    return this.amf.configure(node, SECOND, false);
  }
}

/** The operator of a cluster.conf, who copies each version to all hosts, and then runs `cman_tool version -r`. */
class CmanOperator implements Operator {
  private static readonly SERVICE = `<service name="${SECOND}"><script name="${SECOND}" file="/etc/init.d/${SECOND}"/></service>`;
  remedies = 0;
  private version = 1;
  /** The version whose reload was last repeated. One repetition must suffice. */
  private repeated = 0;
  /** The sequence number of the first ring on which a daemon was a member of the cluster beside others. */
  private readonly joinedAt = new WeakMap<SimDaemon, number>();
  /** The ring on which a daemon was last reloaded after an exit. Other nodes may have begun their stop before that. */
  private readonly remediedAt = new WeakMap<SimDaemon, number>();

  /** @param amf if AMF runs in place of the resource manager */
  constructor(
    private readonly cluster: MachineCluster,
    private readonly amf: AmfOperator | undefined,
  ) {}

  async setUp(): Promise<void> {
    await this.amf?.setUp();
  }

  /** Under cman, one node's reload applies the next version on all. */
  reload(node: number): Promise<unknown> {
    this.copy((text) => text);
    return this.cluster.daemon(node).reload({ force: true });
  }

  async push(node: number, edit = (text: string) => text): Promise<void> {
    const cman = new CmanClient(await this.cluster.program(node).connect('cman'));
    this.copy(edit);
    await cman.reload();
  }

  deploy(node: number): Promise<void> {
    return restartPlugin(this.cluster.daemon(node));
  }

  add(node: number): Promise<void> {
    if (this.amf) return this.amf.configure(node, SECOND, true);
    return this.push(node, (text) =>
      text.replace(CmanOperator.SERVICE, '').replace('</rm>', `${CmanOperator.SERVICE}$&`),
    );
  }

  async remove(node: number): Promise<void> {
    if (this.amf) return this.amf.configure(node, SECOND, false);
    this.copy((text) => text.replace(CmanOperator.SERVICE, ''));
    await this.cluster.daemon(node).reload({ force: true });
  }

  daemonStarted(daemon: SimDaemon): void {
    (daemon.node.host.service('quorum')!.engine as QuorumEngine).onReport(({ members, ringId }) => {
      if (members.length > 1 && !this.joinedAt.has(daemon)) this.joinedAt.set(daemon, ringId.seq);
    });
  }

  /**
   * After a reload has failed, a node that starts has a newer version than the cluster, and may not join before that has reloaded.
   * That excuses no exit of a member, and none beside a member that has the version already.
   */
  remedyExit(exited: SimDaemon, running: readonly SimDaemon[]): boolean {
    const { exit } = exited;
    if (!exit?.reason.startsWith(`this node has version ${versionOf(exited)} of the configuration`)) return false;
    const wasMember = (daemon: SimDaemon): boolean =>
      exit.members.includes(daemon.node.nodeId) &&
      Math.max(this.joinedAt.get(daemon) ?? Infinity, this.remediedAt.get(daemon) ?? 0) < exit.ringSeq;
    if ([exited, ...running].some((daemon) => wasMember(daemon) && versionOf(daemon) >= versionOf(exited)))
      return false;
    for (const daemon of running) if (versionOf(daemon) < this.version) void this.reloadAfterExit(daemon);
    return true;
  }

  /**
   * A ring without a key carries no file. So a node that has missed one reload waits for the operator if the next has failed, because
   * its disk then has a later version than any node runs.
   */
  repeatFailedReload(running: readonly SimDaemon[]): void {
    const isBehind = ({ node }: SimDaemon): boolean =>
      (node.host.service('cman')!.engine as CmanEngine).conditions.some(({ code }) => code === 'cman-config-behind');
    const ahead = running.filter((daemon) => !isBehind(daemon));
    // A majority that is behind loads its files by itself.
    if (ahead.length === running.length || 2 * ahead.length < running.length) return;
    if (this.repeated === this.version || running.some((daemon) => versionOf(daemon) === this.version)) return;
    this.repeated = this.version;
    ahead[0]!.reload({ force: true }).catch(() => undefined);
  }

  /** The exit can interrupt the first reload, whose error then says "try again". */
  private async reloadAfterExit(daemon: SimDaemon): Promise<void> {
    const reload = () => Promise.race([daemon.reload({ force: true }), daemon.ended]);
    this.remediedAt.set(daemon, daemon.node.orderedRing?.ringId.seq ?? 0);
    this.remedies++;
    await reload()
      .catch(() => (daemon.isRunning ? reload() : undefined))
      .catch(() => undefined);
    this.remedies--;
  }

  private copy(edit: (text: string) => string): void {
    const { cluster } = this;
    const text = edit(cluster.machine(1).configuration).replace(/(?<=config_version=")\d+/, `${++this.version}`);
    for (const node of cluster.nodeIds) cluster.machine(node).configuration = text;
  }
}
