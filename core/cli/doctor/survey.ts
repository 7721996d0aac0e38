import { setTimeout as sleep } from 'node:timers/promises';
import { ENDED } from '../../base/witness.js';
import { scopeOf } from '../../daemon/config/addresses.js';
import { heartbeatOf } from '../../daemon/config/links.js';
import type { ClusterConfig, NodeConfig } from '../../daemon/config/model.js';
import type { KeyRing } from '../../daemon/encryption/key-ring.js';
import { decodeReport } from '../../daemon/node-report.js';
import { loadNative } from '../../platform/native.js';
import type { Route } from '../../platform/peer-probe.js';
import type { LinkHostView } from '../../client/protocol/control.proto.js';
import type { Overview } from '../../client/protocol/overview.js';
import { echoPath } from './echo.js';
import { MAX_IP_BYTES, SMALL_BYTES, measurePath, type Path } from './path.js';
import { askDaemon, knockAtRingPort, type NoAnswer, type TcpAnswer } from './ports.js';
import { RingPort, type Heard } from './ring-port.js';

/** The observations of one peer on one link. */
export interface LinkSurvey extends Route {
  readonly link: number;
  readonly interfaceMtu: number;
  readonly tcp: TcpAnswer['kind'];
  /** Why this host could not try that. */
  readonly localError?: string;
  readonly report: ReturnType<typeof decodeReport>;
  /** This host's time of day before and after it asked for the report. */
  readonly askedMs: readonly [from: number, to: number];
  readonly echo: Path | 'silent' | 'not permitted';
  /** Missing if the link is known to work. */
  readonly udp: NoAnswer | undefined;
  /** With knet, from the local daemon. */
  readonly view: LinkHostView | undefined;
  /** While the local daemon is stopped: the peer's packets, and with knet its answers to probes. */
  readonly heard: Heard | undefined;
  readonly answered: Path | undefined;
}

export interface PeerSurvey {
  readonly node: NodeConfig;
  /** On the local daemon's ring. */
  readonly isMember: boolean;
  /** The local daemon gets packets from it that it cannot decrypt. */
  readonly isUndecryptable: boolean;
  /** The local daemon has seen its process end, and its TCP port still refuses connections. */
  readonly hasEnded?: boolean;
  readonly links: readonly LinkSurvey[];
}

export interface Surveyor {
  readonly config: ClusterConfig;
  /** Missing if the key cannot be read. */
  readonly keys: KeyRing | undefined;
  /** Missing without a local daemon that answers. */
  readonly overview: Overview | undefined;
  /** The minimum offset of that daemon's clock from this command's, as in a container with its own clock. */
  readonly aheadMs?: number;
  /** No daemon runs here, so its ports may be borrowed. */
  readonly isStopped: boolean;
}

const MIN_LISTEN_MS = 3000;
const MAX_LISTEN_MS = 20_000;
const LISTEN_STEP_MS = 20;
const GREETING_TIMEOUTS_MS = [100, 200, 400, 800, 1600];
/** The MTU of an interface that does not tell its own. */
const DEFAULT_MTU = 1500;

/** A ring that was just forming, or a link that was just coming up, is no fault: adds what a later status shows to work. */
export function withLaterStatus(peer: PeerSurvey, later: Overview | undefined): PeerSurvey {
  const { nodeId } = peer.node;
  // Linux limits the rate of ICMP errors, and a link stays up for a while, so the UDP port says little about a killed daemon.
  const hasEnded = later?.nodes.find((node) => node.nodeId === nodeId)?.departure === ENDED;
  if (
    hasEnded &&
    !peer.isUndecryptable &&
    peer.links.some(({ tcp }) => tcp === 'refused') &&
    peer.links.every(({ tcp }) => tcp !== 'chorale')
  ) {
    return { ...peer, hasEnded, isMember: false, links: peer.links.map((link) => ({ ...link, view: undefined })) };
  }
  const links = peer.links.map((link) => {
    const view = linkView(later, link.link, nodeId);
    return view?.up === true ? { ...link, view } : link;
  });
  return { ...peer, links, isMember: peer.isMember || later?.status.members.includes(nodeId) === true };
}

function linkView(overview: Overview | undefined, link: number, nodeId: number): LinkHostView | undefined {
  return overview?.links.find((one) => one.link === link)?.hosts.find((host) => host.nodeId === nodeId);
}

export function ownLinks({ totem }: ClusterConfig): { link: number; localAddress: string; port: number }[] {
  const links = totem.links ?? [{ ...totem.interface, link: 0 }];
  return links.map(({ link, bindAddress, mcastPort }) => ({ link, localAddress: bindAddress, port: mcastPort }));
}

/** A new port in the daemon's file takes effect only at its next start. */
export function withPortsInUse(config: ClusterConfig, overview: Overview | undefined): ClusterConfig {
  if (overview?.configFile !== config.file) return config;
  const { totem } = config;
  const inUse = <Link extends { readonly link?: number; readonly mcastPort: number }>(own: Link): Link => ({
    ...own,
    mcastPort: overview.links.find(({ link }) => link === (own.link ?? 0))?.port || own.mcastPort,
  });
  const links = totem.links && { links: totem.links.map(inUse) };
  return { ...config, totem: { ...totem, interface: inUse(totem.interface), ...links } };
}

/** Probes all peers on all links at once. */
export async function surveyPeers(surveyor: Surveyor): Promise<PeerSurvey[]> {
  const { config, keys, overview, isStopped } = surveyor;
  const links = ownLinks(config).filter(({ localAddress }) => interfaceOf(localAddress)?.up === true);
  const mayBorrow = isStopped && keys !== undefined && config.totem.transport !== 'iba';
  const ports = await Promise.all(links.map((own) => (mayBorrow ? RingPort.open(config, keys, own) : undefined)));
  const survey = async (node: NodeConfig): Promise<PeerSurvey> => {
    const addresses = node.addresses ?? [node.address];
    const isMember = overview?.status.members.includes(node.nodeId) === true;
    const surveys = links.flatMap((own, index) => {
      const address = addresses[own.link];
      // A name that wrongly resolves to a loopback address would have this host examine itself.
      if (address === undefined || isLoopback(address) !== isLoopback(own.localAddress)) return [];
      return [surveyLink(surveyor, node.nodeId, isMember, { ...own, address }, ports[index])];
    });
    const isUndecryptable =
      overview?.rejected?.undecryptable.some(({ address }) => addresses.includes(address)) === true;
    return { node, isMember, isUndecryptable, links: await Promise.all(surveys) };
  };
  try {
    return await Promise.all(config.nodes.filter((node) => node !== config.localNode).map(survey));
  } finally {
    for (const port of ports) port?.close();
  }
}

export const isLoopback = (address: string): boolean => scopeOf(address) === 'loopback';

/** The loopback interface has all of 127/8, but lists one address. */
export function interfaceOf(address: string): { readonly up: boolean; readonly mtu: number } | null {
  return loadNative().interfaceOf(address.startsWith('127.') ? '127.0.0.1' : address);
}

async function surveyLink(
  { config, keys, overview }: Surveyor,
  nodeId: number,
  isMember: boolean,
  route: Route & { readonly link: number },
  port: RingPort | undefined,
): Promise<LinkSurvey> {
  const { link, localAddress, address } = route;
  const interfaceMtu = interfaceOf(localAddress)?.mtu || DEFAULT_MTU;
  const view = linkView(overview, link, nodeId);
  const heard = port?.listenTo(address);
  const ringProbes = async (): Promise<[answered?: Path | undefined, udp?: NoAnswer]> => {
    if (view?.up ?? isMember) return [];
    const answers = port !== undefined && (await greet(config, link, port, address, heard!));
    if (answers) {
      const path = await measurePath(port.probeOf(address), interfaceMtu);
      const isLimited = path !== undefined && path.mtu < Math.min(interfaceMtu, MAX_IP_BYTES);
      return [isLimited ? { ...path, mtu: port.exactSize(path.mtu, address) } : path];
    }
    return heard !== undefined && heard.readable + heard.unreadable > 0
      ? []
      : [undefined, await knockAtRingPort(route)];
  };
  const fromMs = Date.now();
  const [[tcp, toMs], echo, [answered, udp]] = await Promise.all([
    askDaemon(route).then((answer) => [answer, Date.now()] as const),
    echoPath(localAddress, address, interfaceMtu),
    ringProbes(),
  ]);
  const line = tcp.kind === 'chorale' ? tcp.line : undefined;
  const report = line === undefined || keys === undefined ? undefined : decodeReport(line, keys);
  const failure = tcp.kind === 'local-error' && { localError: tcp.cause.message };
  return {
    ...route,
    ...failure,
    interfaceMtu,
    tcp: tcp.kind,
    report,
    askedMs: [fromMs, toMs],
    echo,
    udp,
    view,
    heard,
    answered,
  };
}

/**
 * Waits for a peer's next heartbeat, and then for a knet peer to answer a probe. Resolves to true after an answer. A peer with another
 * key gets no probe: it would log an error, or find this key in its key file and begin a key rotation.
 */
async function greet(
  { totem }: ClusterConfig,
  link: number,
  port: RingPort,
  address: string,
  heard: Heard,
): Promise<boolean> {
  const knet = totem.links?.find((one) => one.link === link);
  const heartbeatMs = knet === undefined ? 0 : heartbeatOf(knet, totem).pingIntervalMs;
  const deadline = performance.now() + Math.min(MAX_LISTEN_MS, Math.max(MIN_LISTEN_MS, 2 * heartbeatMs));
  while (heard.readable === 0 && performance.now() < deadline) await sleep(LISTEN_STEP_MS);
  if (knet === undefined || heard.readable === 0) return false;
  // Chorale's own ciphers drop the first probes, until each side has answered the other's challenge.
  for (const timeoutMs of GREETING_TIMEOUTS_MS) {
    if ((await port.probeOf(address)(SMALL_BYTES, timeoutMs)) !== undefined) return true;
  }
  return false;
}
