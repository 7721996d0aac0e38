import { hkdfSync } from 'node:crypto';
import { causesOf, messageOf } from '../../base/errors.js';
import { SEVERITIES, type LoggerOf, type Severity } from '../../base/logger.js';
import { settingsOf } from '../../client/embedded/options.js';
import { ClusterError } from '../../client/protocol/cluster-error.js';
import { EMBEDDED_SOURCE, type EmbeddedSettings } from '../../client/protocol/embedded-settings.js';
import { nodeClock } from '../../platform/node-clock.js';
import { NodeEntropy } from '../../platform/node-entropy.js';
import { ConfigError } from '../config/errors.js';
import { thisHost } from '../config/host.js';
import type { ClusterConfig } from '../config/model.js';
import { isLocalAddress } from '../config/node-addresses.js';
import { embeddedConfig } from '../embedded/config.js';
import { nodeOptionsOf } from '../node-options.js';
import { openAloneTransport, openNodeTransport } from '../node-transport.js';
import { namingLoggers } from '../log/naming-loggers.js';
import { RingMember } from './member.js';
import type { RingOptions, TotemRing } from './types.js';

const OPTION_NAMES = ['name', 'nodes', 'key', 'port', 'totem', 'log', 'logLevel'];
const KEY_BYTES = 128;
/** Leases and the relay depend on parts of the daemon. */
const FIXED = { host_timeout: '0', relay: 'no' };

/**
 * Joins a Totem ring that has no services. Resolves before the node has found the others: `events` tells when it has. Rejects with a
 * ClusterError.
 */
export async function openRing(options: RingOptions = {}): Promise<TotemRing> {
  try {
    const settings = ringSettingsOf(options);
    const { log = (line: string) => void process.stderr.write(`chorale ${settings.self.name}: ${line}\n`) } = options;
    const loggerOf = namingLoggers(loggersOf(log, settings.logLevel), () => config.nodes);
    const { config, warnings } = await embeddedConfig(settings);
    checkAddresses(config);
    for (const warning of warnings) loggerOf('MAIN').log('warning', withOwnName(warning));
    const open = settings.hasAddress ? openNodeTransport : openAloneTransport;
    const { transport } = await open(config, { bindAttempts: 3 }, loggerOf);
    const names = new Map(settings.nodes.map(({ id, name }) => [id, name]));
    const bindings = { transport, loggerOf, clock: nodeClock, entropy: new NodeEntropy() };
    const nameOf = (nodeId: number): string => names.get(nodeId) ?? String(nodeId);
    return new RingMember({ ...bindings, options: nodeOptionsOf(config, transport.packetMost) }, nameOf);
  } catch (error) {
    throw failureOf(error);
  }
}

function ringSettingsOf(options: RingOptions): EmbeddedSettings {
  if (typeof options !== 'object' || options === null) refuse('the options must be an object: { name, nodes, key }');
  const unknown = Object.keys(options).find((name) => !OPTION_NAMES.includes(name));
  if (unknown !== undefined) refuse(`there is no option "${unknown}"; the options are ${OPTION_NAMES.join(', ')}`);
  const { key, totem, ...settings } = settingsOf({ ...options, stateDir: false });
  const fixed = Object.keys(FIXED).find((name) => name in totem);
  if (fixed !== undefined) refuse(`totem.${fixed} needs a daemon or startNode: remove it`);
  return {
    ...settings,
    // Nothing is stored.
    stateDir: '/',
    totem: { ...totem, host_timeout: FIXED.host_timeout, ...((totem['transport'] ?? 'knet') === 'knet' && FIXED) },
    // A daemon that has the same key must not count this node as one of its members.
    ...(key && { key: new Uint8Array(hkdfSync('sha256', key, '', 'chorale totem library', KEY_BYTES)) }),
  };
}

/** Names are resolved only once, so a node without an address could never join. */
function checkAddresses({ nodes, localNode, totem }: ClusterConfig): void {
  const links = totem.links?.map(({ link }) => link) ?? [];
  const unresolved = nodes.find(({ address, addresses }) => address === '' || links.some((link) => !addresses?.[link]));
  if (unresolved !== undefined)
    refuse(`a host name of node "${unresolved.name}" does not resolve: correct it, or give its IP address`);
  if (!isLocalAddress(localNode.address, thisHost()))
    refuse(
      `node "${localNode.name}" has the address ${localNode.address}, which is not one of this host: correct "name" or "nodes"`,
    );
}

function loggersOf(log: (line: string) => void, least: Severity): LoggerOf {
  const enabled = (severity: Severity): boolean => SEVERITIES.indexOf(severity) <= SEVERITIES.indexOf(least);
  return (subsystem) => ({
    enabled,
    log(severity, text) {
      // The program's function must not throw or call the ring in the middle of the protocol.
      if (enabled(severity)) queueMicrotask(() => log(`${severity.padEnd(7)} [${subsystem.padEnd(6)}] ${text}`));
    },
  });
}

/** The checks are those of `startNode`. */
const withOwnName = (text: string): string =>
  text.replaceAll(EMBEDDED_SOURCE, 'openRing').replace(/^startNode:/, 'openRing:');

function failureOf(error: unknown): ClusterError {
  const text = withOwnName(messageOf(error));
  if (error instanceof ClusterError) return new ClusterError(error.code, text);
  if (error instanceof ConfigError) return new ClusterError('INVALID_ARGUMENT', text);
  const inUse = causesOf(error).find(({ code }) => code === 'EADDRINUSE');
  if (inUse === undefined) return new ClusterError('START_FAILED', `openRing: ${text}`, { cause: error });
  const remedy = 'stop the node or program that has it, or give all nodes another "port"';
  return new ClusterError('ADDRESS_IN_USE', `openRing: the UDP port is in use (${inUse.message}): ${remedy}`);
}

function refuse(text: string): never {
  throw new ClusterError('INVALID_ARGUMENT', `openRing: ${text}`);
}
