import { CsErrorCode } from '../base/errors.js';
import { ipBytes } from '../base/ip-bytes.js';
import type { NodeConfig } from './config/model.js';
import type { CfgNetwork, NodeLinks, OwnLink } from '../services/cfg/index.js';
import type { LinkReadings } from './machine/machine-store.js';
import { payloadBytesOf } from './node-options.js';
import type { PartContext } from './parts/part.js';

/** The MTU that Corosync reports for a node's loopback link. */
const OWN_MTU = 65_535;

/** The nodes' addresses and links as clients of cfg and cmap see them. */
export class NetworkView implements CfgNetwork {
  constructor(
    private readonly daemon: PartContext,
    private readonly links: () => LinkReadings,
  ) {}

  get unknownNode(): number {
    return this.isKnet ? CsErrorCode.ERR_FAILED_OPERATION : CsErrorCode.OK;
  }

  get ownLinks(): readonly OwnLink[] {
    const { localNode, nodes } = this.daemon.config;
    if (!this.isKnet) return [{ name: `0 ${localNode.address}`, status: 'OK' }];
    const ids = nodes.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
    return this.links().status.map(({ link, address, hosts }) => ({
      name: `${link} ${address}`,
      // One digit per node: 1 for an enabled link, plus 2 if it is connected.
      status: ids
        .map((id) => (id === localNode.nodeId ? 'n' : hosts.find(({ nodeId }) => nodeId === id)?.isUp ? '3' : '1'))
        .join(''),
    }));
  }

  addressesOf(nodeId: number): readonly Uint8Array[] | undefined {
    return this.textsOf(nodeId)?.map(([, address]) => ipBytes(address)!);
  }

  /** The format of `runtime.members.ID.ip`. */
  textOf(nodeId: number): string {
    const addresses = this.textsOf(nodeId) ?? [[0, 'unknown']];
    return addresses.map(([link, address]) => `r(${link}) ip(${address}) `).join('');
  }

  linksOf(nodeId: number): NodeLinks | undefined {
    const config = this.daemon.config;
    const node = this.nodeOf(nodeId);
    if (node === undefined) return undefined;
    const { address } = node;
    if (!this.isKnet) {
      const reachable = this.daemon.node.members.includes(nodeId);
      const link = {
        link: 0,
        enabled: this.daemon.node.interfaceUp,
        connected: reachable,
        mtu: payloadBytesOf(config),
      };
      return { reachable, links: [{ ...link, source: address, destination: '' }] };
    }
    if (node === config.localNode) {
      const link = { link: 0, enabled: true, connected: true, mtu: OWN_MTU };
      return { reachable: true, links: [{ ...link, source: address, destination: address }] };
    }
    const links = this.links().status.flatMap(({ link, address: source, hosts }) =>
      hosts
        .filter((host) => host.nodeId === nodeId)
        .map(({ isUp: connected, mtu, address: destination }) => {
          return { link, enabled: true, connected, mtu, source, destination };
        }),
    );
    return { reachable: links.some(({ connected }) => connected), links };
  }

  private get isKnet(): boolean {
    return this.daemon.config.totem.transport === 'knet';
  }

  private nodeOf(nodeId: number): Pick<NodeConfig, 'address' | 'addresses'> | undefined {
    const { nodes, totem } = this.daemon.config;
    const listed = nodes.find((one) => one.nodeId === nodeId);
    return listed ?? (totem.blockUnlistedIps ? undefined : this.daemon.node.peer(nodeId));
  }

  private textsOf(nodeId: number): [number, string][] | undefined {
    const node = this.nodeOf(nodeId);
    if (node === undefined) return undefined;
    const { address, addresses = [address] } = node;
    return addresses.flatMap((one, link): [number, string][] => (one ? [[link, one]] : []));
  }
}
