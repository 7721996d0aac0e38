import ipaddr from 'ipaddr.js';

/** A numeric address in network byte order: 4 bytes, or 16 for IPv6; undefined if it is invalid. A scope (`%eth0`) is ignored. */
export function ipBytes(text: string): Uint8Array | undefined {
  // The library knows fewer names of interfaces than Linux, and would accept the octal and short forms of `inet_aton`.
  const address = text.includes(':') ? text.replace(/%.*/, '') : text;
  const isValid = ipaddr.IPv4.isValidFourPartDecimal(address) || ipaddr.IPv6.isValid(address);
  return isValid ? Uint8Array.from(ipaddr.parse(address).toByteArray()) : undefined;
}
