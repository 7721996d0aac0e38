import { loadConfig } from '../../config/load.js';
import type { ManageReplies, ManageRequest } from '../../protocol/management.js';
import { MANAGED_CONFIG } from '../engine/contract.js';
import type { Outcome, Request } from '../engine/contract.js';
import { managementPlugin } from '../engine/index.js';
import { isChorale } from '../../services/tuning/index.js';
import { keyIdOf, withSecret } from '../../daemon/encryption/secret.js';
import { dependencies } from '../../daemon/parts/dependencies.js';
import { portsPart } from '../../daemon/parts/machine.js';
import { cfgOf, networkPart } from '../../daemon/parts/network.js';
import type { Composition, Part } from '../../daemon/parts/part.js';
import { reloadPart } from '../../daemon/parts/reload.js';
import { managedConfigOf } from './capability.js';
import type { ConfigWork } from './capability.js';
import { Invitations } from './join/invitations.js';
import { NodeConfig } from './node-config.js';
import { push } from './push.js';

/** The service and its capability. A replay has no `work`. */
export function serviceOf(daemon: Composition, work?: ConfigWork): Part {
  return {
    services: [
      managementPlugin({
        isChorale: (member) => isChorale(daemon.node.host, member),
        isInUse: () => (cfgOf(daemon)?.trackers ?? 0) > 0,
      }),
    ],
    capabilities: { [MANAGED_CONFIG]: (user) => managedConfigOf(user, daemon.get(portsPart).ports, work) },
  };
}

export function managementOf(daemon: Composition): Part {
  const management = new Management(daemon);
  return {
    ...serviceOf(daemon, management.config),
    configChanged: () => management.config.reloaded(),
    stop: () => management.invitations.close(),
    control: { manage: (request) => management.manage(request) },
  };
}

/** Serves the operator's commands and joining hosts. */
class Management {
  readonly config: NodeConfig;
  readonly invitations: Invitations;

  constructor(private readonly daemon: Composition) {
    const { log } = daemon;
    const { loadSource = loadConfig } = daemon.get(dependencies.options);
    const running = () => daemon.config;
    this.config = new NodeConfig({
      running,
      log,
      load: loadSource,
      checkReload: async (next) => {
        for (const part of daemon.parts) await part.checkReload?.(next);
      },
      reloader: () => daemon.get(reloadPart),
      connectivity: () => ({
        members: daemon.node.members,
        isUp: (nodeId, link) => daemon.get(networkPart).links?.statistics(nodeId, link)?.isUp === true,
        pathMtu: (nodeId, link) => daemon.get(networkPart).links?.statistics(nodeId, link)?.pathMtu ?? 0,
      }),
      isSettled: () =>
        daemon.node.host.services.every(
          ({ running, durability }) =>
            !running || !durability || durability.isSettled || durability.status.state === 'unavailable',
        ),
      shutdown: (reason) => daemon.get(dependencies.shutdown)(0, reason),
    });
    const text = async () => (await this.config.textInUse()).bytes;
    this.invitations = new Invitations(
      { running, text, request: (one) => this.request(one), key: () => this.key() },
      log,
    );
  }

  async manage(request: ManageRequest): Promise<ManageReplies[keyof ManageReplies]> {
    if (request.kind === 'tokens') return this.invitations.issue(request.count, request.lifetimeMs);
    if (request.kind === 'revoke') return { count: this.invitations.revoke() };
    if (request.kind !== 'remove') return push(request, this.config, (one) => this.request(one));
    const { nodeId, gone = [] } = request;
    const { nodes, localNode } = this.daemon.config;
    if (!nodes.some((node) => node.nodeId === nodeId))
      throw new Error(`there is no node ${nodeId}: see "chorale node list"`);
    const { version } = await this.change({ kind: 'remove', nodeId, gone });
    return { version, isLocal: nodeId === localNode.nodeId };
  }

  private async change(request: Request): Promise<Outcome & { kind: 'applied' }> {
    const outcome = await this.request(request);
    if (outcome.kind === 'applied') return outcome;
    throw new Error(outcome.reason);
  }

  private async request(request: Request): Promise<Outcome> {
    if (this.daemon.node.host.service('management')?.running === true) return this.config.request(request);
    return { kind: 'refused', reason: 'the management service does not run: see the log, and restart the daemon' };
  }

  private key(): string | undefined {
    const { keySource, cryptoCipher, cryptoHash } = this.daemon.config.totem;
    if (keySource === undefined) return undefined;
    const { sending, wanted } = this.daemon.get(networkPart).keys;
    return withSecret(keySource, cryptoCipher, ({ key }) => {
      if (sending === wanted && keyIdOf(cryptoCipher, cryptoHash, key) === sending) return key.toString('base64');
      throw new Error('the key file is not the key in use: finish the key rotation, and try again');
    });
  }
}
