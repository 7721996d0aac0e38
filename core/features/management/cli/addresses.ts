import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { familyOf, scopeOf, withoutZone } from '../../../daemon/config/addresses.js';
import { thisHost } from '../../../daemon/config/host.js';
import { isLocalAddress } from '../../../daemon/config/node-addresses.js';
import { NameResolver } from '../../../daemon/config/resolve.js';
import { usage } from '../../../client/command/context.js';

function globalAddresses(): string[] {
  const all = thisHost().localAddresses();
  // An idle bridge, such as Docker's, has no carrier.
  return all
    .filter(({ state }) => state === undefined)
    .map(({ address }) => address)
    .filter((address) => scopeOf(address) === 'global');
}

const choices = (): string => globalAddresses().join(', ') || 'only loopback addresses';

/** The numeric address of this host that a `--link` names. Nodelists get numeric addresses, so that they do not depend on DNS. */
export async function localAddressOf(text: string): Promise<string> {
  const host = thisHost();
  const isNumeric = familyOf(withoutZone(text)) !== undefined;
  const found = (await new NameResolver(host).all(text)).map(({ address }) => address);
  // Debian maps the host's own name to 127.0.1.1.
  const local = found.find((one) => isLocalAddress(one, host) && (isNumeric || scopeOf(one) !== 'loopback'));
  if (local === undefined) throw usage(`--link ${text} is not an address of this host, which has ${choices()}`);
  if (scopeOf(local) !== 'link-local' || familyOf(withoutZone(local)) === 4) return local;
  throw usage(`--link ${text} is link-local, which needs a different zone on each host: use one of ${choices()}`);
}

/** The host's only IPv4 address or, without any, its only IPv6 address. */
export function onlyAddress(): string {
  const all = globalAddresses();
  const ipv4 = all.filter((address) => familyOf(address) === 4);
  const [only, other] = ipv4.length > 0 ? ipv4 : all;
  if (only !== undefined && other === undefined) return only;
  throw usage(`this host has ${choices()}: name the address of each link with --link ADDRESS`);
}

/**
 * This host's address for each link of a cluster.
 * @param theirs a node's addresses by link number; empty where there is no link
 * @param given the addresses from `--link`, if any
 */
export async function addressesFor(theirs: readonly string[], given: readonly string[]): Promise<string[]> {
  const links = theirs.filter(Boolean);
  const remedy = `name this host's address for each link with --link, in the order of ${links.join(' and ')}`;
  if (given.length > 0 && given.length !== links.length) {
    throw usage(`the cluster has ${links.length} link${links.length > 1 ? 's' : ''}: ${remedy}`);
  }
  const own = given.length > 0 ? given : await Promise.all(links.map(sourceFor));
  for (const [at, link] of links.entries()) {
    const address = own[at];
    if (address === undefined || own.indexOf(address) < at || links.includes(address)) {
      throw usage(`this host has no address of its own on the link of ${link}: ${remedy}`);
    }
    if (familyOf(address) !== familyOf(link) || (scopeOf(address) === 'loopback') !== (scopeOf(link) === 'loopback')) {
      throw usage(`${address} cannot share a link with ${link}: ${remedy}`);
    }
  }
  return theirs.map((link) => link && own[links.indexOf(link)]!);
}

/** The source address of the route to an address. Connecting a UDP socket sends nothing. */
async function sourceFor(address: string): Promise<string | undefined> {
  const socket = createSocket(familyOf(address) === 6 ? 'udp6' : 'udp4');
  try {
    socket.connect(9, address);
    await once(socket, 'connect');
    return socket.address().address;
  } catch {
    return undefined;
  } finally {
    socket.close();
  }
}
