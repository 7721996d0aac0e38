import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Environment, NumericAddress } from '../config/environment.js';
import { thisHost } from '../config/host.js';
import { isLocalAddress } from '../config/node-addresses.js';
import type { EmbeddedSettings } from '../../client/protocol/embedded.js';

/** A container's name may be published only after its program has started. */
const OWN_NAME_MS = 5000;
const RETRY_MS = 250;
/** After this time the node starts without the address of a peer, and goes on looking it up. */
const PEER_NAME_MS = 3000;

/** The host for the configuration of an embedded node. Its own names are resolved first, so that they wait behind no other lookup. */
export async function embeddedHost({ self, nodes }: EmbeddedSettings): Promise<Environment> {
  const host = thisHost();
  const own = new Map<string, readonly NumericAddress[]>();
  const deadline = performance.now() + OWN_NAME_MS;
  const isUsable = ({ address }: NumericAddress): boolean => nodes.length === 1 || isLocalAddress(address, host);
  for (const name of self.addresses.filter((address) => isIP(address) === 0)) {
    let found = await host.resolve(name);
    while (!found.some(isUsable) && performance.now() < deadline)
      found = await sleep(RETRY_MS).then(() => host.resolve(name));
    own.set(name, found.some(isUsable) ? found.filter(isUsable) : found);
  }
  const taken = new Set([
    ...nodes.flatMap(({ addresses }) => addresses),
    ...[...own.values()].flat().map(({ address }) => address),
  ]);
  const resolvePeer = async (name: string): Promise<readonly NumericAddress[]> => {
    const found = await Promise.race([host.resolve(name), sleep(PEER_NAME_MS, [], { ref: false })]);
    // The name of a stopped container can still have the address that another one has got since.
    if (found.every(({ address }) => taken.has(address))) return [];
    for (const { address } of found) taken.add(address);
    return found;
  };
  return {
    ...host,
    nodeName: self.name,
    variables: {},
    mayBeUnresolved: () => true,
    resolve: async (name) => own.get(name) ?? resolvePeer(name),
  };
}
