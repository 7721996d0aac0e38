import { CsErrorCode } from '../../../base/errors.js';
import { ipBytes } from '../../../base/ip-bytes.js';
import type { CfgNetwork, NodeLinks, OwnLink } from '../../../services/cfg/index.js';
import type { Icmap } from '../../../services/cmap/index.js';

/** The ring's nodes as cfg clients see them on a satellite, read from the cmap keys that the parent supplies. */
export class ParentNetwork implements CfgNetwork {
  readonly isRemote = true;
  readonly unknownNode = CsErrorCode.OK;

  constructor(private readonly map: Icmap) {}

  /** The link to the parent is the only one. */
  get ownLinks(): readonly OwnLink[] {
    const state = this.map.string('runtime.satellite.state');
    const parent = this.map.u32('runtime.satellite.parent') ?? 0;
    const [address = '-'] = this.textsOf(parent);
    return [{ name: `0 ${address}`, status: state === 'live' ? 'OK' : `no parent (${state})` }];
  }

  addressesOf(nodeId: number): readonly Uint8Array[] | undefined {
    const addresses = this.textsOf(nodeId).flatMap((text) => ipBytes(text) ?? []);
    return addresses.length === 0 ? undefined : addresses;
  }

  linksOf(nodeId: number): NodeLinks | undefined {
    const [address] = this.textsOf(nodeId);
    if (address === undefined) return undefined;
    const reachable = this.map.string(`runtime.members.${nodeId}.status`) === 'joined';
    return { reachable, links: [] };
  }

  /** Parses `r(0) ip(10.0.0.1) r(1) ip(...)`. */
  private textsOf(nodeId: number): string[] {
    const text = this.map.string(`runtime.members.${nodeId}.ip`) ?? '';
    return [...text.matchAll(/ip\(([^)]*)\)/g)].map(([, address]) => address!);
  }
}
