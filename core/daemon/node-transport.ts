import { messageOf } from '../base/errors.js';
import type { Logger, LoggerOf } from '../base/logger.js';
import type { ClusterConfig } from './config/model.js';
import { ExitCode, StartError } from '../host/contract/errors.js';
import { nodeClock } from '../platform/node-clock.js';
import { AloneTransport } from '../totem/net/alone-transport.js';
import { ClusterTagTransport } from './cluster-tag.js';
import { FrameMemory } from '../totem/net/frame-memory.js';
import { openTransport } from '../totem/net/open-transport.js';
import { framePoolOf } from '../totem/net/frame-pool.js';
import type { TransportOptions } from '../totem/net/options.js';
import type { Transport } from '../totem/net/transport.js';
import { KeyRing } from './encryption/key-ring.js';
import { openKnet, type KnetDriver } from './knet/knet-driver.js';
import { transportOptionsOf } from './node-options.js';

/** Transport options that do not come from the configuration. Missing ones have defaults. */
export type TransportExtras = Partial<
  Pick<TransportOptions, 'slots' | 'largeSlots' | 'bindAttempts' | 'segmentation' | 'beforeFrames' | 'onSuspects'>
>;

export interface NodeTransport {
  readonly transport: Transport;
  readonly keys: KeyRing;
  /** Present with `transport: knet`, to reconfigure its links. */
  readonly knet?: KnetDriver;
}

/** Rejects with a StartError that includes the remedy if a port or a key cannot be used. */
export async function openNodeTransport(
  config: ClusterConfig,
  extras: TransportExtras,
  loggerOf: LoggerOf,
  keys = readKeys(config, loggerOf('KNET')),
): Promise<NodeTransport> {
  try {
    if (config.totem.transport !== 'knet') {
      const options = {
        ...transportOptionsOf(config),
        // Corosync's delay before the first frame only serves links that need time to come up.
        firstCheck: 0,
        ...extras,
        cryptor: keys.cryptor,
        log: loggerOf('TOTEM'),
      };
      return { transport: withClusterTag(await openTransport(options), config, options.log), keys };
    }
    const knet = await openKnet(config, keys, extras, loggerOf('KNET'));
    return { transport: knet.transport, keys, knet };
  } catch (error) {
    throw new StartError(ExitCode.TRANSPORT, messageOf(error), { cause: error });
  }
}

/**
 * On `udp`, a listed host may have joined another cluster of the same group. A unicast transport hears only nodes that list this one
 * and that it lists, unless `udpu` accepts any address.
 */
function withClusterTag(transport: Transport, { totem }: ClusterConfig, log: Logger): Transport {
  const { clusterName } = totem;
  if (totem.transport === 'iba' || clusterName === '') return transport;
  const filters = totem.transport === 'udp' || !totem.blockUnlistedIps;
  return new ClusterTagTransport(transport, { clusterName, filters, log, now: () => nodeClock.now() });
}

/** A transport without sockets, for a ring that never has other members. */
export const openAloneTransport: typeof openNodeTransport = async (
  config,
  extras,
  loggerOf,
  keys = readKeys(config, loggerOf('KNET')),
) => {
  const { slotBytes, slots, largeSlots } = { ...framePoolOf(config.totem), ...extras };
  const frames = FrameMemory.create(slotBytes, slots, largeSlots);
  return { transport: new AloneTransport(frames, config.localNode.nodeId), keys };
};

/** Loads and activates the configured keys. Throws a StartError that includes the remedy. */
export function readKeys({ totem }: ClusterConfig, log: Logger): KeyRing {
  const keys = new KeyRing(log);
  requireKey(() => keys.start(totem));
  return keys;
}

/** Reads a key without which the node cannot start: a failure becomes a StartError. */
export function requireKey<Key>(read: () => Key): Key {
  try {
    return read();
  } catch (error) {
    throw new StartError(ExitCode.CONFIGURATION, messageOf(error), { cause: error });
  }
}
