import { readFileSync } from 'node:fs';
import type { Logger } from '../base/logger.js';
import type { ClusterConfig } from './config/model.js';
import { ExitCode, StartError } from '../host/contract/errors.js';
import { messageOf } from '../base/errors.js';
import type { ChoraleNode } from './node/node.js';
import { cpus } from '../platform/cpus.js';
import { CONTROL_SERVICE } from '../client/protocol/control.js';
import { socketName } from '../client/protocol/libqb/names.js';
import type { AuthorizationRules } from './ipc/authorization.js';
import { LibqbServer, NAME_IN_USE } from './ipc/server.js';
import { prepareDirectory } from '../client/protocol/socket-path.js';
import { backlogPoolOf } from './backlog-limits.js';

export interface LibqbDependencies {
  readonly node: ChoraleNode;
  readonly rules: AuthorizationRules;
  readonly config: ClusterConfig;
  readonly log: Logger;
  /** The daemon's `socketPath`. */
  readonly path: string;
}

/**
 * Serves Corosync's client libraries: one socket for each loaded service that takes requests, including services loaded later. Throws
 * an Error that includes the remedy if a socket name is in use.
 */
export function openLibqbServer({ node, rules, config, log, path }: LibqbDependencies): LibqbServer {
  const { qbIpcType, schedRr } = config.system;
  prepareDirectory(path);
  const server = new LibqbServer({
    gate: node.clients,
    log,
    nameOf: (service) => socketName(service, { path }),
    rules,
    restricted: new Set([CONTROL_SERVICE]),
    isReady: (service) => node.hub.ready || service === CONTROL_SERVICE,
    hasSessions: (service) => node.hub.hasSessions(service),
    queueUsed: () => {
      const { available, waiting } = node.ringCounters;
      return (waiting * 100) / Math.max(1, waiting + available);
    },
    ...(schedRr && { cpus }),
    type: qbIpcType,
    pool: backlogPoolOf(node, config),
  });
  const offered = (): string[] => node.hub.serviceNames;
  try {
    server.offer(offered());
  } catch (error) {
    server.close();
    throw error;
  }
  node.host.onServicesChanged(() => {
    try {
      server.offer(offered());
    } catch (error) {
      log.log('error', messageOf(error));
    }
  });
  node.onConfiguration(() => (server.synchronizing = true));
  node.onSynchronized(() => (server.synchronizing = false));
  return server;
}

/** Throws the StartError that a start would fail with if a service's socket name is in use. Opens no socket. */
export function checkClientSockets(services: readonly string[], path: string): void {
  // libqb pads abstract names with zeros, which the kernel shows as "@".
  const words = readFileSync('/proc/net/unix', 'utf8').split(/\s+/);
  const taken = new Set(words.map((word) => word.replace(/@+$/, '')));
  const service = services.find((one) => taken.has(socketName(one, { path })));
  if (service === undefined) return;
  throw new StartError(
    ExitCode.SERVICE_ENGINE,
    `clients of service ${service} cannot be served at ${socketName(service, { path })}: ${NAME_IN_USE}`,
  );
}
