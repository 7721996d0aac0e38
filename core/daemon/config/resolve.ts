import {
  canonicalAddress,
  chooseAddress,
  familyOf,
  ipv4Number,
  isHostName,
  scopeOf,
  withoutZone,
} from './addresses.js';
import type { Environment, NumericAddress } from './environment.js';
import type { Place, Report } from './errors.js';
import type { IpVersion } from './model.js';

/** A node's names in the nodelist. */
export interface NodeNames {
  readonly name?: string | undefined;
  readonly ring0Address: string;
  /** Its addresses on all links. */
  readonly written?: readonly (string | undefined)[];
}

/** Resolves names once each, in canonical form. */
export class NameResolver {
  private readonly known = new Map<string, Promise<readonly NumericAddress[]>>();
  private hasRemoteNodes = false;

  constructor(private readonly environment: Environment) {}

  /** Every address of a name or numeric address. */
  all(name: string): Promise<readonly NumericAddress[]> {
    if (!this.known.has(name)) this.known.set(name, this.ask(name));
    return this.known.get(name)!;
  }

  /**
   * The addresses of a name that other hosts can use. Loopback addresses are dropped if the name has others and the prepared names
   * include a non-loopback node.
   */
  async shared(name: string): Promise<readonly NumericAddress[]> {
    const addresses = await this.all(name);
    const others = this.hasRemoteNodes ? addresses.filter(({ address }) => scopeOf(address) !== 'loopback') : [];
    return others.length > 0 ? others : addresses;
  }

  /** The address that `ipVersion` selects, or undefined. */
  async one(name: string, ipVersion: IpVersion): Promise<NumericAddress | undefined> {
    return chooseAddress(await this.shared(name), ipVersion);
  }

  /** Whether it is a host name without an address, and not a mistyped address. */
  async mayResolveLater(name: string): Promise<boolean> {
    return isHostName(name) && (await this.all(name)).length === 0;
  }

  /** Warns and returns true if the name does not resolve and the file may belong to another host. */
  async isForeign(at: Place & { readonly value: string }, report: Report): Promise<boolean> {
    if (this.environment.anyHost !== true || (await this.all(at.value)).length > 0) return false;
    report.warn(at, 'does not resolve on this host, and is taken as written; it must resolve on the nodes');
    return true;
  }

  /** Warns and returns true if the name of another node does not resolve, and that node may count as down. */
  async isPending(at: Place & { readonly value: string }, report: Report): Promise<boolean> {
    if (this.environment.mayBeUnresolved?.(at.value) !== true || (await this.all(at.value)).length > 0) return false;
    report.warn(
      at,
      'does not resolve to an address of its own, so that node counts as down until it does; if it runs, check the name in DNS or /etc/hosts',
    );
    return true;
  }

  /** Resolves all names in parallel, so that an unresponsive DNS server costs one timeout instead of one for each node. */
  async prepare(names: readonly string[]): Promise<void> {
    const found = await Promise.all(names.map((name) => this.all(name)));
    this.hasRemoteNodes = found.some(
      (addresses) => addresses.length > 0 && addresses.every(({ address }) => scopeOf(address) !== 'loopback'),
    );
  }

  private async ask(name: string): Promise<readonly NumericAddress[]> {
    const family = familyOf(name);
    if (family !== undefined) return [{ address: canonicalAddress(name), family }];
    if (name === '') return [];
    const addresses = await this.environment.resolve(name);
    return addresses.map(({ address, family }) => ({ address: canonicalAddress(address), family }));
  }
}

/**
 * The default node id: the node's IPv4 address as a number, regardless of ip_version. Undefined if the node has no IPv4 address that
 * gives a valid id.
 */
export async function deriveNodeId(
  ring0Address: string,
  clearHighBit: boolean,
  resolver: NameResolver,
): Promise<number | undefined> {
  const found = await resolver.one(ring0Address, 'ipv4');
  if (found === undefined) return undefined;
  const number = ipv4Number(found.address);
  if (number === 0xffffffff) return undefined;
  const nodeId = clearHighBit ? number & 0x7fffffff : number;
  return nodeId === 0 ? undefined : nodeId;
}

/**
 * Finds this host in the nodelist. The first match wins, in this order: the host name, shortened label by label; entries without their
 * domain; interface addresses, on the first link and then on the others; DNS lookups of the interfaces' addresses and the nodes' names.
 *
 * These are Corosync's steps, but local information comes before DNS, so that an unresponsive server delays only the hosts that need
 * it. The two orders disagree only if an address has the name of another node.
 * @returns the position in `nodes`, or undefined
 */
export async function findLocalNode(
  nodes: readonly NodeNames[],
  environment: Environment,
  resolver: NameResolver,
): Promise<number | undefined> {
  for (const name of [environment.nodeName, environment.instance, environment.variables?.['CMAN_NODENAME']]) {
    const position = nodes.findIndex((node) => name !== undefined && node.name === name);
    if (position >= 0) return position;
  }
  const addresses = localAddresses(environment);
  const byAddress = (find: (address: string) => number | undefined): number | undefined =>
    addresses.map(find).find((position = -1) => position >= 0);
  const written = byHostName(nodes, environment.hostname) ?? byAddress((own) => positionOf(nodes, own, withoutZone));
  if (written !== undefined) return written;
  // The ring addresses are already resolved.
  const found = await Promise.all(nodes.map((node) => resolver.all(node.ring0Address)));
  const holderIn = (lists: readonly (readonly NumericAddress[])[]): number | undefined =>
    byAddress((own) => lists.findIndex((list) => list.some(({ address }) => withoutZone(address) === own)));
  const onAllLinks = await Promise.all(
    nodes.map(async ({ written = [] }) => (await Promise.all(written.map((one = '') => resolver.all(one)))).flat()),
  );
  const known = holderIn(found) ?? holderIn(onAllLinks);
  return known ?? (environment.anyHost === true ? undefined : byFurtherNames(nodes, addresses, environment, resolver));
}

/** Local addresses without zones. Loopback addresses come last, because every host has them. */
function localAddresses(environment: Environment): readonly string[] {
  const addresses = environment.localAddresses().map(({ address }) => withoutZone(address));
  const own = (address: string): boolean => scopeOf(address) === 'loopback';
  return [...addresses.filter((address) => !own(address)), ...addresses.filter(own)];
}

function byHostName(nodes: readonly NodeNames[], hostname: string): number | undefined {
  for (let name = hostname; ; name = name.slice(0, name.lastIndexOf('.'))) {
    const position = positionOf(nodes, name);
    if (position !== undefined) return position;
    if (!name.includes('.')) return positionOf(nodes, name, withoutDomain);
  }
}

/** Looks up the interfaces' addresses and the nodes' names in DNS, and takes the first match. */
function byFurtherNames(
  nodes: readonly NodeNames[],
  addresses: readonly string[],
  environment: Environment,
  resolver: NameResolver,
): Promise<number | undefined> {
  const byAddressName = async (address: string): Promise<number | undefined> => {
    const name = await environment.reverse(address);
    return name === undefined ? undefined : (positionOf(nodes, name) ?? positionOf(nodes, withoutDomain(name)));
  };
  const byName = async (name: string, position: number): Promise<number | undefined> => {
    const found = await resolver.all(name);
    return found.some(({ address }) => addresses.includes(withoutZone(address))) ? position : undefined;
  };
  return firstAnswer([
    ...nodes.flatMap(({ name }, position) => (name === undefined ? [] : [byName(name, position)])),
    ...addresses.map(byAddressName),
  ]);
}

/** Resolves with the first defined result, without waiting for the others; undefined if there is none. */
function firstAnswer<T>(questions: readonly Promise<T | undefined>[]): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const answered = questions.map((question) =>
      question.then((answer) => {
        if (answer !== undefined) resolve(answer);
      }),
    );
    Promise.all(answered).then(() => resolve(undefined), reject);
  });
}

/** The position of the node with a name that equals `name` after `shorten` is applied. */
function positionOf(
  nodes: readonly NodeNames[],
  name: string,
  shorten: (text: string) => string = (text) => text,
): number | undefined {
  const matches = (candidate?: string): boolean => candidate !== undefined && shorten(candidate) === name;
  const position = nodes.findIndex((node) => matches(node.name) || matches(node.ring0Address));
  return position < 0 ? undefined : position;
}

function withoutDomain(name: string): string {
  return name.split('.')[0]!;
}
