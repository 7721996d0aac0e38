import { AisLibrary, B_01_01 } from 'chorale/sdk';
import type { QuorumEngine } from '../../core/services/quorum/engine.js';
import type { MachineCluster } from '../../core/sim/configured/cluster.js';
import type { SimDaemon } from '../../core/sim/configured/daemon.js';
import { OpenAmf } from '../../plugins/amf/cli/open.js';
import { addService } from '../../plugins/amf/cli/service.js';
import { Document } from '../../plugins/amf/configuration/document.js';
import { ALL_NODES } from '../../plugins/amf/configuration/short-forms.js';
import type { AmfCallbacks } from '../../plugins/amf/index.js';
import { Operations, SERVICE } from '../../plugins/amf/operations.js';
import { CmanClient } from '../../plugins/cman/client.js';
import { RESOURCE } from '../fence/search/configuration.js';
import { edited } from './files.js';
import { registers } from './registers.js';

/** The application that comes and goes beside the checker's. */
export const SECOND = 'b';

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
  /** The remedies in progress. The daemon that has exited is started only after them. */
  readonly remedies?: number;
}

/** The operator of a cluster that `chorale init` has created. */
export class ManagedOperator implements Operator {
  constructor(private readonly cluster: MachineCluster) {}

  async setUp(): Promise<void> {
    const { cluster } = this;
    await cluster.settled(this.deploy(1));
    await cluster.settled(
      cluster.daemon(1).push(edited(cluster.machine(1).configuration, (file) => addService(file, false))),
    );
    await cluster.formed(...cluster.nodeIds);
    await cluster.settled(this.configure(1, RESOURCE, true));
  }

  reload(node: number): Promise<unknown> {
    return this.cluster.daemon(node).reload();
  }

  /** Loads or unloads a service. */
  push(node: number): Promise<void> {
    const [text, section] = [this.cluster.machine(node).configuration, 'service {\nname: chorale/evt\n}\n'];
    return this.cluster
      .daemon(node)
      .push(text.includes(section) ? text.replace(section, '') : text + section, { allowDown: true, force: true });
  }

  deploy(node: number): Promise<void> {
    return this.cluster.daemon(node).deploy(registers());
  }

  add(node: number): Promise<void> {
    return this.configure(node, SECOND, true);
  }

  remove(node: number): Promise<void> {
    return this.configure(node, SECOND, false);
  }

  /** The requests of `chorale amf add` and `remove`, without their review of the agents. */
  private async configure(node: number, name: string, isWanted: boolean): Promise<void> {
    const library = new AisLibrary<AmfCallbacks, OpenAmf>(
      { service: SERVICE.name, versions: [B_01_01], create: (session) => new OpenAmf(session, undefined) },
      this.cluster.program(node),
    );
    const amf = await library.initialize({}, B_01_01);
    const { text, file, version, hasQuorum, outdated } = await amf.perform(Operations.editable, {});
    if (!hasQuorum || outdated !== undefined) throw new Error(outdated ?? 'this node has no quorum');
    const [document, path] = [Document.of(text, file), ['applications', name]];
    const application = {
      nodes: ALL_NODES,
      retry: true,
      fenceOnStopFailure: true,
      components: { [name]: { agent: `ocf:test:${name}` } },
    };
    if (document.has(path) !== isWanted) {
      await amf.perform(Operations.configure, {
        file: 'the stored configuration',
        text: document.with(path, isWanted ? application : undefined).text,
        base: version,
        // A fault during its trial may rightly remove an application, so the checker's has none.
        ...(isWanted && name === SECOND && { trial: { application: name, spared: [] } }),
      });
    }
    amf.close();
  }
}

/** The operator of a cluster.conf, who copies each version to all hosts, and then runs `cman_tool version -r`. */
export class CmanOperator implements Operator {
  private static readonly SERVICE = `<service name="${SECOND}"><script name="${SECOND}" file="/etc/init.d/${SECOND}"/></service>`;
  remedies = 0;
  private version = 1;
  /** The sequence number of the first ring on which a daemon was a member of the cluster beside others. */
  private readonly joinedAt = new WeakMap<SimDaemon, number>();

  constructor(private readonly cluster: MachineCluster) {}

  async setUp(): Promise<void> {}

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

  /** A cluster.conf allows no deployment, so this is `chorale plugin restart`. */
  async deploy(node: number): Promise<void> {
    const daemon = this.cluster.daemon(node);
    const { host } = daemon.node;
    await Promise.race([host.prepareUnload('registers'), daemon.ended]);
    if (daemon.isRunning) host.restart('registers');
  }

  add(node: number): Promise<void> {
    return this.push(node, (text) =>
      text.replace(CmanOperator.SERVICE, '').replace('</rm>', `${CmanOperator.SERVICE}$&`),
    );
  }

  async remove(node: number): Promise<void> {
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
    const versionOf = ({ config }: SimDaemon): number => Number(config.totem.configVersion);
    const { exit } = exited;
    if (!exit?.reason.startsWith(`this node has version ${versionOf(exited)} of the configuration`)) return false;
    const wasMember = (daemon: SimDaemon): boolean =>
      exit.members.includes(daemon.node.nodeId) && (this.joinedAt.get(daemon) ?? Infinity) < exit.ringSeq;
    if ([exited, ...running].some((daemon) => wasMember(daemon) && versionOf(daemon) >= versionOf(exited)))
      return false;
    for (const daemon of running) if (versionOf(daemon) < this.version) void this.reloadAfterExit(daemon);
    return true;
  }

  /** The exit can interrupt the first reload, whose error then says "try again". */
  private async reloadAfterExit(daemon: SimDaemon): Promise<void> {
    const reload = () => Promise.race([daemon.reload({ force: true }), daemon.ended]);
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
