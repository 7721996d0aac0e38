import { ipBytes } from 'chorale/sdk/engine';
import { AddressFamily } from './protocol.js';

/** SaClmNodeAddressT. */
export interface NodeAddress {
  readonly family: AddressFamily;
  /** In network byte order: 4 or 16 bytes depending on the family, or empty. */
  readonly value: Uint8Array;
}

/** Text that is not an IP address yields the family NONE. */
export function parseAddress(text: string): NodeAddress {
  const value = ipBytes(text);
  if (value === undefined) return { family: AddressFamily.NONE, value: new Uint8Array(0) };
  return { family: value.length === 4 ? AddressFamily.AF_INET : AddressFamily.AF_INET6, value };
}
