import { existsSync } from 'node:fs';
import { KNOWN_GROUPS } from '../../base/known-groups.js';
import { withName } from '../../base/node-list.js';
import { loadEncryption } from '../config/load.js';
import type { Answers } from '../../totem/net/failure-detector/liveness-connections.js';
import { AloneTransport } from '../../totem/net/alone-transport.js';
import { TcpFailureDetector } from '../../totem/net/failure-detector/tcp-failure-detector.js';
import { optionalNative } from '../../platform/native.js';
import { nodeClock } from '../../platform/node-clock.js';
import type { CfgEngine, KeyId } from '../../services/cfg/index.js';
import { PacketWatch } from '../encryption/packet-watch.js';
import type { NewSockets } from '../knet/knet-driver.js';
import { LeaseThread } from '../leases/lease-thread.js';
import { nodeOptionsOf, ringParametersOf, failureDetectorOptionsOf } from '../node-options.js';
import { UnlistedNodes } from '../unlisted-nodes/unlisted-nodes.js';
import { tuningLimitsOf } from '../tuning-limits.js';
import { CFG } from '../../services/tokens.js';
import { PROCESS_GROUPS } from '../../host/contract/roles.js';
import { ipcKey, recorderKey, dependencies, type DaemonOptions } from './dependencies.js';
import { definePart, later, optional, type PartContext, type ValueOf } from './part.js';

const REPORT_REUSE_MS = 250;

/** Undefined once the node has left. */
export function cfgOf({ node }: PartContext): CfgEngine | undefined {
  return node.host.engine(CFG);
}

export function nodesIn(group: string, { node }: PartContext): number[] {
  return node.host.engine(PROCESS_GROUPS)?.nodesOf(group) ?? [];
}

/**
 * The DLM and DRBD have their own connections. On a path that the relay hides, the DLM would hang where otherwise a node is fenced, and
 * DRBD would stop replicating while work can still move to the outdated side.
 */
function relayObstacle(daemon: PartContext, { invocation }: DaemonOptions): string | undefined {
  const [user] = nodesIn(KNOWN_GROUPS.dlm, daemon);
  if (user !== undefined) return `dlm_controld runs on node ${withName(user, daemon.log)}`;
  // The ring of an embedded node does not decide where its host's DRBD is promoted.
  const isEmbedded = invocation === undefined;
  return !isEmbedded && existsSync('/sys/module/drbd')
    ? `DRBD runs on node ${withName(daemon.config.localNode.nodeId, daemon.log)}`
    : undefined;
}

/** The transport, with its links and encryption keys. */
export const networkPart = definePart('network', {
  uses: {
    options: dependencies.options,
    openTransport: dependencies.openTransport,
    ipc: optional(ipcKey),
    recorder: later(recorderKey),
  },
  create: async (daemon, { options, openTransport, ipc, recorder }) => {
    const { config, loggerOf } = daemon;
    // Nothing arrives before the node has started.
    const { transport, keys, knet } = await openTransport(
      config,
      {
        ...options.transport,
        beforeFrames: ipc?.serveEarly ?? (() => undefined),
        onSuspects: (suspects) => packets.poll(suspects),
      },
      loggerOf,
    );
    const { readEncryption = () => loadEncryption(daemon.config.file, daemon.config.totem.transport) } = options;
    const keysSeen = (seen: readonly KeyId[]): void => {
      const cfg = cfgOf(daemon);
      if (cfg === undefined) return;
      recorder().command('keysSeen', { wanted: keys.wanted, seen }, () => cfg.keyRotation.seen(seen));
    };
    const [totem, now] = [() => daemon.config.totem, () => nodeClock.now()];
    const packets: PacketWatch = new PacketWatch({ keys, totem, readEncryption, keysSeen, now, log: loggerOf('KNET') });
    const nodeOptions = { ...nodeOptionsOf(config, transport.packetMost), tuning: tuningLimitsOf(config, transport) };
    return {
      keys,
      attach: (node) =>
        node.onConfiguration(({ left }) => {
          for (const { nodeId, address, addresses = [address] } of daemon.config.nodes)
            if (left.includes(nodeId)) packets.rejected.memberLeft(addresses);
        }),
      links: knet?.transport,
      keysSeen,
      readEncryption,
      bindings: { transport, options: nodeOptions },
      status: {
        sealing: () => keys.name,
        keys: () => {
          const { sending, wanted, accepted } = keys;
          return { sending, wanted, accepted, stalledBy: cfgOf(daemon)?.keyRotation.stalledBy ?? [] };
        },
        rejected: () => packets.rejected.view,
        knet: knet?.transport,
        links: () => knet?.transport.status,
        onLinkChange: (listener) => knet?.transport.links.onChange(listener),
      },
      prepareReload: (next) => knet?.prepare(next),
      commitReload: (next, sockets: NewSockets | undefined) => knet?.reconfigure(next, sockets),
      abortReload: (sockets: NewSockets | undefined, committed) => {
        if (!committed) for (const socket of sockets?.values() ?? []) socket.close();
      },
      retune: (next) => knet?.reconfigure(next),
    };
  },
});

export type NetworkPart = ValueOf<typeof networkPart>;

/** The nodes that may be on the ring, listed or not, and the thread that exchanges leases with them. */
export const peersPart = definePart('peers', {
  uses: { options: dependencies.options, network: networkPart, recorder: recorderKey },
  create: (daemon, { options, network, recorder }) => {
    const { keys, bindings, links } = network;
    const listeners: (() => void)[] = [];
    const unlisted = new UnlistedNodes(() => {
      for (const listener of listeners) listener();
      reconfigureRing();
    });
    const leaseNetwork = () => ({
      ...failureDetectorOptionsOf(daemon.config, unlisted.discovered),
      // A node without a network, as for development, must leave the ring's port to the host's daemon.
      ...(bindings.transport instanceof AloneTransport && { links: [] }),
      keys: keys.leaseKeys,
      routes: links?.relay.routes,
    });
    // A node without the addon never has peers.
    const leases =
      optionalNative() &&
      new LeaseThread(daemon.config.localNode.nodeId, leaseNetwork, daemon.loggerOf('TOTEM'), (nodeId) =>
        links?.relay.suspect(nodeId),
      );
    keys.keysChanged = () => leases?.reconfigure();
    const peers = () => unlisted.peersWith(daemon.config);
    const reconfigureRing = (): void => {
      leases?.reconfigure();
      daemon.node.reconfigure(peers(), ringParametersOf(daemon.config.totem));
    };
    return {
      unlisted: unlisted.discovered,
      onUnlisted: (listener: () => void) => listeners.push(listener),
      bindings: { transport: unlisted.wrap(bindings.transport, daemon.config), leases },
      status: { peers },
      attach: (node) =>
        links?.relay.attach({
          members: () => node.members,
          obstacle: () => relayObstacle(daemon, options),
          routesChanged: (routes) => {
            leases?.reconfigure();
            const relays = routes ? [...routes] : null;
            // The transport may be inside a call of the node, and recorded inputs do not nest.
            queueMicrotask(() => recorder.command('relays', relays, () => node.relaysChanged(relays)));
          },
        }),
      commitReload: reconfigureRing,
      retune: () => recorder.out(reconfigureRing),
    };
  },
});

/** Requests are not authenticated, so one report answers all that arrive while it is made and shortly after. */
function reporter(daemon: PartContext, { keys }: NetworkPart): () => Promise<string> {
  let report: Promise<string> | undefined;
  return () =>
    (report ??= import('../node-report.js')
      .then(({ encodedReport }) => encodedReport(daemon.config, keys))
      .finally(() => setTimeout(() => (report = undefined), REPORT_REUSE_MS).unref()));
}

/** Detects the exit of another daemon before the token timeout. */
export const failureDetectorPart = definePart('failure detector', {
  uses: { network: networkPart, peers: peersPart },
  create: (daemon, { network, peers }) => {
    const { unlisted, onUnlisted } = peers;
    const answers: Answers = { report: reporter(daemon, network) };
    // Pacemaker would count on a reset at once, which sbd omits if the daemon restarts within its watchdog timeout.
    const hasSbd = (): boolean => nodesIn(KNOWN_GROUPS.sbd, daemon).length > 0;
    const witness = new TcpFailureDetector(failureDetectorOptionsOf(daemon.config), daemon.log, answers, hasSbd);
    const configure = (config = daemon.config): void => witness.configure(failureDetectorOptionsOf(config, unlisted));
    onUnlisted(configure);
    return { answers, bindings: { witness }, status: { failureDetector: witness }, commitReload: configure };
  },
});
