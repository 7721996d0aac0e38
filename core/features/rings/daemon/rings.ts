import { isIPv4 } from 'node:net';
import { Connector, type ConnectorSettings } from '../backbone/connector.js';
import { NO_FINDINGS } from '../backbone/findings.js';
import { identityOf, type RingDescription } from '../backbone/identity.js';
import { ringsViewOf } from '../backbone/view.js';
import { CsError, messageOf } from '../../../base/errors.js';
import type { ClusterConfig } from '../../../daemon/config/model.js';
import { addressIn } from '../../../daemon/config/rings.js';
import { provide, type CapabilityUser } from '../../../host/contract/capabilities.js';
import type { ClientService } from '../../../host/clients/client-service.js';
import { LocalService } from '../../../host/clients/local-service.js';
import { interfaceEntries } from '../../../platform/interfaces.js';
import { nodeClock } from '../../../platform/node-clock.js';
import { NodeEntropy } from '../../../platform/node-entropy.js';
import { sodiumCipher } from '../../../platform/sodium-cipher.js';
import { responseMessage } from '../../../client/protocol/client-message.js';
import { RingsView } from '../../../client/protocol/control.proto.js';
import { RINGS } from '../protocol/conditions.js';
import { RINGS_SERVICE, RingsRequest } from '../protocol/rings.js';
import { widePlugin, WIDE, type WideEngine } from '../wide/index.js';
import { RING_LINKS, type RingLinks } from '../wide/links.js';
import { WIDE_LIST, type ListHost } from '../wide/list.js';
import { requireKey } from '../../../daemon/node-transport.js';
import type { Part, PartContext } from '../../../daemon/parts/part.js';
import type { Store } from '../../../base/store.js';
import { AnnouncementSocket, isWildcard } from './announcement-socket.js';
import { openBackboneLink } from './backbone-link.js';
import { BackboneKeys, readRingsKeys, type RingsKey } from './keys.js';
import { RINGS_METRICS } from './metrics.js';
import { Seeds } from './seeds.js';
import type { RingsUses, WideServiceUses } from './part.js';

/** A ring that no `ring` section names is shown as unreachable for this long. */
const REMEMBER_MS = 3_600_000;
const ADDRESS_RETRY_MS = 2000;

type ListInForce = Pick<RingDescription, 'wide'>;

export function ringsOf(daemon: PartContext, uses: RingsUses): Part<RingsKey[]> {
  const rings = new Rings(daemon, uses.machine.bindings!.store!);
  return {
    ...serviceOf(daemon, uses, rings),
    extendOverview: (overview) => ({ ...overview, rings: rings.view }),
    metrics: RINGS_METRICS,
    start: () => rings.start(),
    checkReload: async (next) => readRingsKeys(next),
    prepareReload: readRingsKeys,
    commitReload: (_next, keys) => rings.reload(keys),
    stop: () => rings.stop(),
  };
}

/** The wide service, and its links to other rings. Their events are recorded at the ports, so a replay has no `rings`. */
export function serviceOf(
  daemon: PartContext,
  { ports: { ports }, actions: { actions } }: WideServiceUses,
  rings?: Rings,
): Pick<Part, 'services' | 'capabilities' | 'configChanged'> {
  const connector = (): Connector | undefined => rings?.connector;
  let reloaded: (() => void) | undefined;
  const listOf = (user: CapabilityUser): ListHost => ({
    configured: () => daemon.config.rings!.wide,
    follow: (listener) => {
      reloaded = () => user.run('a reload', listener);
      user.onEnd(() => (reloaded = undefined));
    },
    announce: (wide) => rings?.configure({ wide }),
    reform: () => actions.reform(),
  });
  const linksOf = (user: CapabilityUser): RingLinks => ({
    listen: (heard, backbone) => {
      const opened = [
        ports.open(user, 'a report of other rings', heard),
        ports.open(user, 'an event of the backbone', backbone),
      ] as const;
      rings?.listen(opened[0].emit, opened[1].emit);
      user.onEnd(() => {
        for (const port of opened) port.close();
        connector()?.stopBackbone();
      });
    },
    startBackbone: () => connector()?.startBackbone(),
    stopBackbone: () => connector()?.stopBackbone(),
    send: (parts, isSafe) => connector()?.send(parts, isSafe),
  });
  return {
    services: [widePlugin({ ring: daemon.config.rings!.name })],
    capabilities: { ...provide(RING_LINKS, linksOf), ...provide(WIDE_LIST, listOf) },
    configChanged: () => reloaded?.(),
  };
}

/** Discovery and the backbone on this host's sockets. */
class Rings {
  /** Undefined before the start, and on a node that has no address on the backbone. */
  connector: Connector | undefined;
  private address: string | undefined;
  /** Why the socket is not open yet. */
  private failure: string | undefined;
  private retry: NodeJS.Timeout | undefined;
  private isStopped = false;
  private listeners: Parameters<Connector['listen']> | undefined;
  private keys: readonly RingsKey[];
  private backboneKeys: BackboneKeys | undefined;
  private socket: AnnouncementSocket | undefined;
  private seeds: Seeds | undefined;
  /** The list of wide groups that is in force; undefined before the first ring. */
  private list: ListInForce | undefined;
  private connected: readonly string[] = [];
  private readonly connectedAt = new Map<string, number>();

  constructor(
    private readonly daemon: PartContext,
    private readonly store: Store,
  ) {
    this.keys = requireKey(() => readRingsKeys(daemon.config));
  }

  get view(): RingsView {
    const { config } = this.daemon;
    const { findings = NO_FINDINGS, backbone } = this.connector ?? {};
    const problems = [...(this.seeds?.problems ?? [])];
    if (this.failure !== undefined) problems.push(RINGS.raise('rings-gateway-failed', { cause: this.failure }));
    if (backbone?.problem !== undefined)
      problems.push(RINGS.raise('rings-gateway-cannot-join', { cause: backbone.problem }));
    return ringsViewOf({
      names: this.daemon.log,
      nodeId: config.localNode.nodeId,
      config: config.rings!,
      wide: this.wide?.status,
      findings,
      problems,
      hasAddress: (this.address ?? config.rings!.address) !== undefined,
      backbone: backbone?.view,
      remembered: this.remembered,
    });
  }

  /** The node's own ring does not wait for the address on the backbone. */
  async start(): Promise<void> {
    const { node, config, loggerOf } = this.daemon;
    node.hub.register(new RingsService(() => this.view));
    if (await this.open()) return;
    const { address = 'in rings.listen' } = config.rings!;
    loggerOf('RINGS').log('notice', `This node has no address ${address}, so it is no gateway until it gets one`);
    this.openLater();
  }

  listen(...listeners: Parameters<Connector['listen']>): void {
    this.listeners = listeners;
    this.connector?.listen(...listeners);
  }

  private openLater(): void {
    const again = async (): Promise<void> => {
      const isOpen = await this.open().catch((error: unknown) => void (this.failure = messageOf(error)));
      if (isOpen)
        this.daemon
          .loggerOf('RINGS')
          .log('notice', `This node has got the address ${this.address}, and can be a gateway`);
      else this.openLater();
    };
    if (!this.isStopped) this.retry = setTimeout(() => void again(), ADDRESS_RETRY_MS).unref();
  }

  /** Resolves to false while the host lacks the address. */
  private async open(): Promise<boolean> {
    const { rings, entries } = this.daemon.config;
    const listen = `${entries.find(({ path }) => path === 'rings.listen')?.value}`;
    const address =
      rings!.address ??
      addressIn(
        listen,
        interfaceEntries().flatMap((one) => one.address ?? []),
      );
    if (address === undefined) return false;
    const receive = (bytes: Uint8Array, from: string): void => this.connector?.discovery.receive(bytes, from);
    const socket = new AnnouncementSocket(address, rings!.port, rings!.multicast, receive);
    if (!(await socket.open()) || this.isStopped) {
      socket.close();
      this.failure = `this host does not have ${address}: bring it up, or correct rings.listen`;
      return false;
    }
    [this.socket, this.address, this.failure] = [socket, address, undefined];
    this.connect(socket, address);
    return true;
  }

  private connect(socket: AnnouncementSocket, address: string): void {
    const { node, config, loggerOf } = this.daemon;
    const { port, mtu, seeds } = config.rings!;
    const log = loggerOf('RINGS');
    const keys = (this.backboneKeys = new BackboneKeys(this.keys, log));
    this.connector = new Connector({ nodeId: node.nodeId, address, port: port + 1, mtu }, this.settingsOf(config), {
      clock: nodeClock,
      entropy: new NodeEntropy(),
      cipher: sodiumCipher,
      log,
      store: this.store,
      multicast: (bytes) => socket.multicast(bytes),
      hearMulticast: (isWanted) => socket.hearMulticast(isWanted),
      unicast: (bytes, to) => socket.unicast(bytes, to),
      isConnected: () => this.readConnected().length > 1,
      openLink: (options, linkLog, done) =>
        void openBackboneLink(options, keys.ring.cryptor, config.totem.ipDscp, linkLog).then(done, (error) =>
          done(messageOf(error)),
        ),
    });
    if (this.listeners !== undefined) this.connector.listen(...this.listeners);
    this.seeds = new Seeds(isIPv4(address) ? 4 : 6, () => this.configure());
    this.seeds.use(seeds);
  }

  reload(keys: readonly RingsKey[]): void {
    this.keys = keys;
    this.backboneKeys?.use(keys);
    this.seeds?.use(this.daemon.config.rings!.seeds);
    this.configure();
  }

  configure(list = this.list): void {
    this.list = list;
    this.connector?.configure(this.settingsOf(this.daemon.config));
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    clearTimeout(this.retry);
    this.seeds?.use([]);
    this.socket?.close();
    await this.connector?.stop();
  }

  private settingsOf({ rings, totem, nodes, localNode, satellites }: ClusterConfig): ConnectorSettings {
    const { address } = this;
    const { tokenMs } = rings!;
    const reachesMembers =
      address === localNode.address || (isWildcard(address!) && isIPv4(address!) === isIPv4(localNode.address));
    return {
      nodeId: localNode.nodeId,
      ring: identityOf(sodiumCipher, {
        ...rings!,
        ...this.list,
        clusterName: totem.clusterName,
        nodes,
        satelliteIds: satellites?.nodeIds ?? [],
      }),
      keys: this.keys.map(({ announcements }) => announcements),
      seeds: this.seeds?.addresses ?? [],
      members: reachesMembers
        ? nodes.filter((node) => node.nodeId !== localNode.nodeId).flatMap((node) => node.address || [])
        : [],
      minTokenMs: tokenMs,
      hasRelay: totem.relay,
    };
  }

  private get wide(): WideEngine | undefined {
    return this.daemon.node.host.engine(WIDE);
  }

  private get remembered(): string[] {
    this.readConnected();
    for (const [name, at] of this.connectedAt) if (nodeClock.now() - at > REMEMBER_MS) this.connectedAt.delete(name);
    return [...this.connectedAt.keys()];
  }

  /** The rings in the wide order. At a change it notes the time for those that were in it until now. */
  private readConnected(): readonly string[] {
    const connected = this.wide?.ringNames ?? [];
    if (connected !== this.connected) for (const name of this.connected) this.connectedAt.set(name, nodeClock.now());
    return (this.connected = connected);
  }
}

/** Answers `chorale/rings`, also for users who may not use the control service. */
class RingsService extends LocalService {
  constructor(private readonly view: () => RingsView) {
    super(RINGS_SERVICE);
  }

  override readonly request: ClientService['request'] = (id, client) => {
    if (id !== RingsRequest.STATUS)
      throw new CsError('ERR_INVALID_PARAM', `the rings service has no request ${id}: upgrade the daemon`);
    client.respond([responseMessage(id, RingsView.encode(this.view()))]);
  };
}
