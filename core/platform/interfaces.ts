import { networkInterfaces } from 'node:os';
import { attempt } from '../base/errors.js';
import { loadNative, type NativeAddon } from './native.js';

/** Node.js omits the interfaces that have no carrier, so its list serves only where the addon does not load. */
export function interfaceEntries(): ReturnType<NativeAddon['interfaceEntries']> {
  return (
    attempt(() => loadNative().interfaceEntries()) ??
    Object.entries(networkInterfaces()).flatMap(([name, all = []]) =>
      all.map(({ address, netmask }) => ({ name, address, netmask, isUp: true, hasCarrier: true })),
    )
  );
}
