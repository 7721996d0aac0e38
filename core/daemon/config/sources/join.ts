import { scopeOf } from '../addresses.js';
import type { Attribute, ClusterElement } from '../cluster-conf/element.js';
import type { Environment } from '../environment.js';
import { ConfigError } from '../errors.js';
import { deriveNodeId, NameResolver } from '../resolve.js';
import type { ConfigSource, SourceContent } from './source.js';

/** The scheme of the source that `choraled --join NAME` uses. */
export const JOIN_SCHEME = 'join:';
const KEY_FILE = '/etc/cluster/cman_authkey';
/** The value for more than two nodes, because the cluster's size is unknown. */
const CONSENSUS_MS = 12_000;

/**
 * A configuration generated from the cluster name alone: this node joins any others with the same name and key. The `CMAN_`
 * environment variables override the defaults; see cluster-conf/overrides.ts.
 */
export class JoinSource implements ConfigSource {
  constructor(
    readonly name: string,
    private readonly environment: Environment,
  ) {}

  async read(): Promise<SourceContent> {
    const { variables, hostname, instance } = this.environment;
    const address = variables?.['CMAN_NODENAME'] || hostname;
    const nodeid = `${await this.nodeIdOf(address)}`;
    const node = { name: instance ?? address, nodeid, votes: '1', ring0_addr: address };
    const cluster = this.element('cluster', { name: this.name.slice(JOIN_SCHEME.length), config_version: '0' }, [
      this.element('cman', { expected_votes: '1', keyfile: KEY_FILE }),
      this.element('totem', { consensus: `${CONSENSUS_MS}`, block_unlisted_ips: 'no' }),
      this.element('clusternodes', {}, [this.element('clusternode', node)]),
    ]);
    return { cluster };
  }

  /** CMAN_NODEID, or else the IPv4 address as a number. */
  private async nodeIdOf(name: string): Promise<number> {
    const { variables = {} } = this.environment;
    const resolver = new NameResolver(this.environment);
    const addresses = await resolver.all(name);
    const advice = "name this node's address in the network with --node ADDRESS";
    if (addresses.length === 0)
      this.refuse(`"${name}" has no address; ${advice}`, await resolver.mayResolveLater(name));
    if (!variables['CMAN_NODENAME'] && addresses.every(({ address }) => scopeOf(address) === 'loopback')) {
      this.refuse(`the host name "${name}" is ${addresses[0]!.address}, a loopback address; ${advice}`);
    }
    const given = Number(variables['CMAN_NODEID']);
    const nodeId = given > 0 ? given : await deriveNodeId(name, false, resolver);
    return nodeId ?? this.refuse(`"${name}" has no IPv4 address to derive a node id from; set CMAN_NODEID`);
  }

  private element(
    name: string,
    values: Readonly<Record<string, string>>,
    children: ClusterElement[] = [],
  ): ClusterElement {
    const origin = { file: this.name, line: 0 };
    const attributes = new Map(
      Object.entries(values).map(([key, value]): [string, Attribute] => [key, { value, origin }]),
    );
    return { name, origin, attributes, children };
  }

  private refuse(text: string, mayPass = false): never {
    throw new ConfigError([{ origin: { file: this.name, line: 0 }, stage: 'totem', key: '', text, mayPass }]);
  }
}
