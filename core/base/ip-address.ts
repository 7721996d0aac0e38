/** Adds the scope of the local address to a link-local IPv6 address that has none. */
export function withScope(address: string, localAddress: string): string {
  const scope = /%.*$/.exec(localAddress)?.[0];
  return scope !== undefined && /^fe[89ab]/i.test(address) && !address.includes('%') ? address + scope : address;
}
