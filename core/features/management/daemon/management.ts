import { requireWritable } from '../../../base/config-source-name.js';
import { loadConfig } from '../../../daemon/config/load.js';
import type { ManageReplies, ManageRequest } from '../../../client/protocol/management.js';
import { Refusal } from '../../../client/protocol/refusals.js';
import { provide } from '../../../host/contract/capabilities.js';
import { MANAGED_CONFIG, codeOf, refused, type Outcome, type Request } from '../engine/contract.js';
import { managementPlugin, MANAGER } from '../engine/index.js';
import { isChorale } from '../../../services/tuning/index.js';
import { keyIdOf, withSecret } from '../../../daemon/encryption/secret.js';
import type { PortsPart } from '../../../daemon/parts/machine.js';
import { cfgOf } from '../../../daemon/parts/network.js';
import type { Part, PartContext } from '../../../daemon/parts/part.js';
import { managedConfigOf, type ConfigWork } from './capability.js';
import { type ConfigHost, localConfigHost } from './config-host.js';
import { Invitations } from './join/invitations.js';
import { NodeConfig, type Caller } from './node-config.js';
import { push } from './push.js';
import type { ManagementUses } from './part.js';

/** The service and its capability. A replay has no `work`. */
export function serviceOf(daemon: PartContext, { ports }: PortsPart, work?: ConfigWork): Part {
  return {
    services: [
      managementPlugin({
        isChorale: (member) => isChorale(daemon.node.host, member),
        isInUse: () => (cfgOf(daemon)?.trackers ?? 0) > 0,
        services: () => daemon.node.host.services,
      }),
    ],
    capabilities: provide(MANAGED_CONFIG, (user) => managedConfigOf(user, ports, work)),
  };
}

export function managementOf(daemon: PartContext, uses: ManagementUses, host = localConfigHost): Part {
  const management = new Management(daemon, uses, host);
  return {
    ...serviceOf(daemon, uses.ports, management.config),
    configChanged: () => management.config.reloaded(),
    stop: () => management.invitations.close(),
    control: { manage: (request, gone) => management.manage(request, gone) },
  };
}

/** Serves the operator's commands and joining hosts. */
class Management {
  readonly config: NodeConfig;
  readonly invitations: Invitations;
  /** By ticket: what the request waits for. */
  private readonly progress = new Map<string, string>();

  constructor(
    private readonly daemon: PartContext,
    private readonly uses: ManagementUses,
    host: ConfigHost,
  ) {
    const { log } = daemon;
    const { loadSource = loadConfig } = uses.options;
    const running = () => daemon.config;
    this.config = new NodeConfig(
      {
        running,
        log,
        load: loadSource,
        exposure: () => uses.exposure.reason(),
        checkReload: async (next) => {
          for (const part of daemon.parts) await part.checkReload?.(next);
        },
        lossesOf: (...change) => uses.plugins.plugins.lossesOf(...change),
        validator: uses.validation,
        reloader: () => uses.reloader,
        connectivity: () => ({
          members: daemon.node.members,
          isUp: (nodeId, link) => uses.network.links?.statistics(nodeId, link)?.isUp === true,
          pathMtu: (nodeId, link) => uses.network.links?.statistics(nodeId, link)?.pathMtu ?? 0,
        }),
        nodeReferences: () =>
          daemon.node.host.services.flatMap((service) => {
            const hook = service.plugin.nodeReferences;
            return hook
              ? [(...args: Parameters<typeof hook>) => service.watched('nodeReferences', () => hook(...args))]
              : [];
          }),
        shutdown: (reason) => uses.shutdown(0, reason),
      },
      host,
    );
    const text = async () => (await this.config.textInUse()).bytes;
    const isMember = (nodeId: number) => daemon.node.members.includes(nodeId);
    this.invitations = new Invitations(
      { running, text, isMember, request: (one) => this.request(one), key: () => this.key() },
      log,
    );
  }

  async manage(request: ManageRequest, gone: AbortSignal): Promise<ManageReplies[keyof ManageReplies]> {
    if (request.kind !== 'ready' && request.kind !== 'progress') requireWritable(this.daemon.config.file);
    if (request.kind === 'tokens') return this.invitations.issue(request.count, request.lifetimeMs);
    if (request.kind === 'revoke') return { count: this.invitations.revoke() };
    if (request.kind === 'history') return { changes: (await this.config.history()).changes };
    const { ticket = '' } = request;
    if (request.kind === 'progress') return { text: this.progress.get(ticket) ?? '' };
    const caller = { gone, progress: (text: string) => void this.progress.set(ticket, text) };
    try {
      if (request.kind === 'ready') return { version: (await this.change({ kind: 'ready' }, caller)).version };
      if (request.kind === 'remove') return await this.remove(request, caller);
      return await push(request, this.config, (one) => this.request(one, caller));
    } finally {
      this.progress.delete(ticket);
    }
  }

  private async remove({ nodeId, gone, user }: ManageRequest & { kind: 'remove' }, caller: Caller) {
    const { nodes, localNode } = this.daemon.config;
    if (!nodes.some((node) => node.nodeId === nodeId))
      throw new Refusal('node-unknown', `there is no node ${nodeId}: see "chorale node list"`);
    const origin = this.config.originOf(user);
    const { version, notes } = await this.change({ kind: 'remove', nodeId, origin, ...(gone && { gone }) }, caller);
    return { version, isLocal: nodeId === localNode.nodeId, notes };
  }

  private async change(request: Request, caller: Caller): Promise<Outcome & { kind: 'applied' }> {
    const outcome = await this.request(request, caller);
    if (outcome.kind === 'applied') return outcome;
    throw new Refusal(codeOf(outcome), outcome.reason);
  }

  private async request(request: Request, caller?: Caller): Promise<Outcome> {
    if (this.daemon.node.host.runningEngine(MANAGER) !== undefined) return this.config.request(request, caller);
    return refused('services-not-ready', 'the management service does not run: see the log, and restart the daemon');
  }

  private key(): string | undefined {
    const { keySource, cryptoCipher, cryptoHash } = this.daemon.config.totem;
    if (keySource === undefined) return undefined;
    const { sending, wanted } = this.uses.network.keys;
    return withSecret(keySource, cryptoCipher, (key) => {
      if (sending === wanted && keyIdOf(cryptoCipher, cryptoHash, key) === sending) return key.toString('base64');
      throw new Error('the key file is not the key in use: finish the key rotation, and try again');
    });
  }
}
