import { exposureOf, needsEncryption } from '../config/exposure.js';
import type { ClusterConfig } from '../config/model.js';
import { NO_KEY, type KeyStore } from '../../services/cfg/key-store.js';
import { EXPOSURE, provide } from '../../host/contract/capabilities.js';
import { networkPart } from './network.js';
import { defineKey, definePart, later, type Part, type PartContext } from './part.js';

export interface ExposurePart extends Part {
  /** Why the ring must carry no secret, code or command now. */
  reason(): string | undefined;
}

const SWITCHING = 'the ring is not encrypted until all members have loaded the key: see "chorale status"';

/** A replay has no network part. */
export const replayedKeysKey = defineKey<KeyStore>('replayed keys');

/** Tells the services whether anyone can read and forge the ring. */
export const exposurePart = definePart('exposure', {
  uses: { network: later(networkPart) },
  create: (daemon, { network }) => partOf(daemon, () => network().keys),
  replay: { uses: { keys: replayedKeysKey }, create: (daemon, { keys }) => partOf(daemon, () => keys) },
});

function partOf(daemon: PartContext, keys: () => KeyStore): ExposurePart {
  let known: { readonly config: ClusterConfig; readonly exposure: string | undefined; readonly needsKey: boolean };
  const reason = (): string | undefined => {
    const { config } = daemon;
    // A service may ask for each program that it handles.
    if (known?.config !== config) known = { config, exposure: exposureOf(config), needsKey: needsEncryption(config) };
    // A reload only offers the key. The ring uses it when all members have it.
    const isSwitching = known.needsKey && keys().accepted.includes(NO_KEY);
    return known.exposure ?? (isSwitching ? SWITCHING : undefined);
  };
  // Their states would be sent to the next node that joins.
  const check = async (next: ClusterConfig): Promise<void> => {
    const exposure = exposureOf(next);
    const carrier = daemon.node.host.services.find(({ plugin }) => plugin.carriesCommands);
    if (exposure !== undefined && carrier !== undefined && reason() === undefined)
      throw new Error(`service ${carrier.name} could not go on: with this file ${exposure}`);
  };
  return { reason, capabilities: provide(EXPOSURE, () => reason), checkReload: check, prepareReload: check };
}
