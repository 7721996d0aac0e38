import { hasPasswords } from '../../base/passwords.js';
import { ConfigText } from '../../config/config-text.js';
import { HOST_DIRECTIVES, MAX_MANAGED_BYTES, MAX_MANAGED_VERSION } from '../../config/managed.js';
import { thisHost } from '../../config/host.js';
import { loadConfig } from '../../config/load.js';
import { runningHost } from '../../config/running-host.js';
import { parseInteger } from '../../config/values.js';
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
import { tooLarge } from './config-file.js';
import { Invitations } from './join/invitations.js';
import { NodeConfig } from './node-config.js';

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
    const { readConfig } = daemon.get(dependencies.options);
    const running = () => daemon.config;
    this.config = new NodeConfig({
      running,
      log,
      load: async (file) => (readConfig ? readConfig(file) : (await loadConfig(file)).config),
      checkReload: async (next) => {
        for (const part of daemon.parts) await part.checkReload?.(next);
      },
      reload: () => daemon.get(reloadPart).request(),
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
    if (request.kind === 'push') return this.push(request);
    const { nodeId } = request;
    const { nodes, localNode } = this.daemon.config;
    if (!nodes.some((node) => node.nodeId === nodeId))
      throw new Error(`there is no node ${nodeId}: see "chorale node list"`);
    const { version } = await this.change({ kind: 'remove', nodeId });
    return { version, isLocal: nodeId === localNode.nodeId };
  }

  private async push({
    text: sent,
    name,
    allowDown,
  }: ManageRequest & { kind: 'push' }): Promise<ManageReplies['push']> {
    const { file } = this.daemon.config;
    const shown = name ?? file;
    const bytes = sent === undefined ? await this.config.file.read() : Buffer.from(sent, 'base64');
    if (bytes.length > MAX_MANAGED_BYTES) throw tooLarge(shown, bytes.length);
    const text = new ConfigText(bytes, shown);
    if (text.get('totem.key') !== undefined) throw new Error(`${shown} has totem.key: use totem.keyfile instead`);
    // The nodes would refuse the file too, but only after they have recorded it.
    const [fencing = ''] = /^[ \t]*fencing\b[^]*/m.exec(bytes.toString('latin1')) ?? [];
    if ((text.get('system.flight_recorder') ?? 'no') !== 'no' && hasPasswords(fencing))
      throw new Error(
        `${shown} has passwords, which all nodes would record: use password_script, or remove system.flight_recorder`,
      );
    const version = Number(parseInteger(text.get('totem.config_version') ?? '0') ?? -1);
    if (version < 0 || version > MAX_MANAGED_VERSION) {
      throw new Error(`${shown}: totem.config_version must be a number from 0 to ${MAX_MANAGED_VERSION}`);
    }
    const applied = await this.change({ kind: 'push', text: text.bytes.toString('base64'), version, allowDown });
    const installed = new ConfigText(await this.config.file.read(), file);
    const kept = HOST_DIRECTIVES.filter((path) => ![undefined, installed.get(path)].includes(text.get(path))).map(
      (path) => `${path} is not pushed, because each node has its own: edit it in the file of each node`,
    );
    const host = runningHost(thisHost(this.daemon.config.system.instance), this.daemon.config);
    const { warnings } = await loadConfig(file, host).catch(() => ({ warnings: [] }));
    return { version: applied.version, notes: [...warnings, ...applied.notes, ...kept] };
  }

  private async change(request: Request): Promise<Outcome & { kind: 'applied' }> {
    const outcome = await this.request(request);
    if (outcome.kind === 'applied') return outcome;
    const isUnchanged = outcome.kind === 'refused' && request.kind === 'push';
    throw new Error(isUnchanged ? `no node was changed:\n${outcome.reason}` : outcome.reason);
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
