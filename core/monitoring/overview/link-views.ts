import type { ClusterConfig } from '../../config/model.js';
import type { LinkStatus } from '../../knet/status.js';
import type { LinkView } from '../../protocol/control.proto.js';

/** This node's links. Without knet there is one, and a node counts as reachable while it is a member. */
export function linkViews(
  { totem, nodes, localNode }: ClusterConfig,
  members: readonly number[],
  sealing: string,
  knet: readonly LinkStatus[] | undefined,
): LinkView[] {
  const { transport } = totem;
  const others = nodes.filter(({ nodeId }) => nodeId !== localNode.nodeId);
  if (knet === undefined) {
    const { bindAddress: address, mcastPort: port } = totem.interface;
    const reached = others.filter(({ nodeId }) => members.includes(nodeId)).length;
    return [{ link: 0, transport, address, port, reached, others: others.length, sealing, hosts: [] }];
  }
  return knet.map(({ link, address, hosts }) => ({
    link,
    transport,
    address,
    port: totem.links?.find((one) => one.link === link)?.mcastPort ?? 0,
    reached: hosts.filter(({ isUp }) => isUp).length,
    others: others.length,
    sealing,
    hosts: hosts.map(({ nodeId, isUp: up, isUsed: used, mtu, latencyUs }) => ({ nodeId, up, used, mtu, latencyUs })),
  }));
}
