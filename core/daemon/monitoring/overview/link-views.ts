import type { ClusterConfig } from '../../config/model.js';
import type { HostLinkStatus, LinkStatus, PathStatus, RelayStatus } from '../../../totem/knet/status.js';
import type { ChoraleNode } from '../../node/node.js';
import type { HealthView, LinkHostView, LinkView } from '../../../client/protocol/control.proto.js';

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
    const reached = members.filter((nodeId) => nodeId !== localNode.nodeId).length;
    const absent = others.filter(({ nodeId }) => !members.includes(nodeId)).length;
    return [{ link: 0, transport, address, port, reached, others: reached + absent, sealing, hosts: [] }];
  }
  return knet.map(({ link, address, hosts }) => ({
    link,
    transport,
    address,
    port: totem.links?.find((one) => one.link === link)?.mcastPort ?? 0,
    reached: hosts.filter(({ isUp }) => isUp).length,
    others: others.length,
    sealing,
    hosts: hosts.map(hostView),
  }));
}

function hostView({ nodeId, isUp: up, isUsed: used, mtu, latencyUs, isHeard }: HostLinkStatus): LinkHostView {
  return { nodeId, up, used, mtu, latencyUs, ...(isHeard && { heard: true }) };
}

export interface KnetPaths {
  readonly paths: readonly PathStatus[];
  readonly relayStatus: RelayStatus | undefined;
}

/** knet has few samples, and one outage costs several. */
const LOSSY_HEARTBEATS = 0.15;

/** The ring's diagnosis. For members that do not answer this node's health reports, knet's heartbeats measure the loss. */
export function healthView({ nodeId: from, members, health }: ChoraleNode, knet: KnetPaths | undefined): HealthView {
  const reports = (node: number): boolean => health.nodes.some(({ nodeId }) => nodeId === node);
  const lossy = (knet?.paths ?? [])
    .filter(
      ({ nodeId, loss }) => loss >= LOSSY_HEARTBEATS && members.includes(nodeId) && reports(from) && !reports(nodeId),
    )
    .map(({ nodeId: to, loss }) => ({ from, to, state: 'lossy', loss }));
  const status = knet?.relayStatus;
  const relay = status && { relay: status.obstacle === undefined ? 'in force' : `not in force: ${status.obstacle}` };
  return { ...health, paths: [...health.paths, ...lossy], ...relay };
}
