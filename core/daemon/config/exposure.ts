import { isLoopback } from './http.js';
import type { ClusterConfig } from './model.js';

const EXPOSED =
  'the ring is not encrypted, so it carries no secret, code or command. On every node, install a key ("chorale keygen") and ' +
  'turn encryption on, or write "secauth: off" in the totem section to trust the network';

/**
 * Why this configuration's ring must carry no secret, code or command to run, with the remedy. Anyone on the network could read
 * and forge them. Undefined if it may.
 */
export function exposureOf(config: ClusterConfig): string | undefined {
  return config.totem.cryptoCipher === 'none' && needsEncryption(config) ? EXPOSED : undefined;
}

/** Whether the ring uses a network that the file does not declare as trusted. */
export function needsEncryption(config: ClusterConfig): boolean {
  const { nodes, totem, satellite } = config;
  if (satellite !== undefined || trustsNetwork(config)) return false;
  const isUnicast = totem.transport === 'knet' || totem.transport === 'udpu';
  if (nodes.length === 1 && isUnicast && totem.blockUnlistedIps) return false;
  return nodes.some(({ address, addresses = [address] }) =>
    addresses.some((one) => one !== undefined && !isLoopback(one)),
  );
}

/** `crypto_cipher: none` does not count, because distributions write it into their default file. */
export function trustsNetwork({ entries }: ClusterConfig): boolean {
  return entries.some(({ path, value }) => path === 'totem.secauth' && value === 'off');
}
