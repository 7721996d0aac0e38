import { carriesCommands } from '../../base/service-table.js';
import { exposureOf, needsEncryption, trustsNetwork } from '../../config/exposure.js';
import type { ClusterConfig } from '../../config/model.js';
import { DEPLOYMENTS } from '../../protocol/deployment.js';
import { NO_KEY } from '../../services/cfg/key-store.js';
import { networkPart } from './network.js';
import { definePart, type Part } from './part.js';

export interface ExposurePart extends Part {
  /** Why the ring must carry no secret, code or command now, or after a reload to `next`. */
  reason(next?: ClusterConfig): string | undefined;
}

/**
 * Keeps secrets, code and commands off a ring that anyone can read and forge. The services that replicate them do not run on such a
 * ring, so no path of theirs can send or accept one. A simulation lacks this part, because its packets reach no network.
 */
export const exposurePart = definePart('exposure', (daemon): ExposurePart => {
  const check = async (next: ClusterConfig): Promise<void> => {
    const exposure = exposureOf(next);
    const carrier = daemon.node.host.services.find(({ name }) => carriesCommands(name) || name === DEPLOYMENTS);
    if (exposure !== undefined && carrier !== undefined)
      throw new Error(`service ${carrier.name} could not go on: with this file ${exposure}`);
  };
  return {
    reason: (next = daemon.config) => {
      // A reload only offers the key. The ring uses it when all members have it.
      const isSwitching = daemon.get(networkPart).keys.accepted.includes(NO_KEY) && !trustsNetwork(daemon.config);
      const waiting = 'the ring is not encrypted until all members have loaded the key: see "chorale status"';
      return exposureOf(next) ?? (isSwitching && needsEncryption(next) ? waiting : undefined);
    },
    checkReload: check,
    prepareReload: check,
  };
});
