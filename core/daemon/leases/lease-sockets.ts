import { createSocket, type Socket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import { withScope } from '../../base/ip-address.js';
import { messageOf } from '../../base/errors.js';
import { LOW_DELAY, SOCKET_PRIORITY } from '../../totem/net/options.js';
import {
  canonicalAddress,
  type FailureDetectorLink,
  type FailureDetectorOptions,
} from '../../totem/net/failure-detector/options.js';
import type { LeaseRelay, RelayRoutes } from '../../totem/net/lease-relay.js';
import { loadNative } from '../../platform/native.js';
import type { LeaseMessage } from '../../totem/failure/lease-agent.js';
import { decodePacket, encodePacket, PACKET_BYTES, type LeaseKey } from './packet.js';

/** The destinations and authentication keys of lease packets. */
export interface LeaseNetwork extends FailureDetectorOptions {
  /** All accepted keys; packets are sent with the first. */
  readonly keys: readonly LeaseKey[];
  readonly routes?: RelayRoutes;
}

interface Link {
  readonly socket: Socket;
  readonly port: number;
  /** By node id. */
  addresses: ReadonlyMap<number, { readonly target: string; readonly source: string }>;
}

/** A socket beside the ring's on every link. A request goes out on all links, and a grant returns on the link of its request. */
export class LeaseSockets {
  private links = new Map<string, Link>();
  private keys: readonly LeaseKey[] = [];

  constructor(
    private readonly receive: (message: LeaseMessage) => LeaseMessage | undefined,
    private readonly warn: (text: string) => void,
    private readonly relay: LeaseRelay,
  ) {}

  configure({ links, peers, keys, routes }: LeaseNetwork): void {
    this.relay.routes = routes;
    this.keys = keys;
    const old = this.links;
    this.links = new Map();
    links.forEach((wanted, place) => {
      const name = `${wanted.localAddress} port ${wanted.port}`;
      const link = old.get(name) ?? this.open(wanted, name);
      if (link === undefined) return;
      old.delete(name);
      this.links.set(name, link);
      link.addresses = new Map(
        peers.flatMap(({ nodeId, addresses: { [place]: address } }) =>
          address === undefined
            ? []
            : [[nodeId, { target: withScope(address, wanted.localAddress), source: canonicalAddress(address) }]],
        ),
      );
    });
    for (const { socket } of old.values()) socket.close();
  }

  sendOnAllLinks(message: LeaseMessage): void {
    this.send(message);
  }

  private send(message: LeaseMessage, only?: Link): void {
    const packet = encodePacket(message, this.keys[0]!);
    const via = this.relay.sending(message);
    for (const link of this.links.values()) {
      if (link === (only ?? link)) this.transmit(link, packet, message.to);
      if (via !== undefined) this.transmit(link, packet, via);
    }
  }

  private transmit({ socket, port, addresses }: Link, packet: Buffer, to: number): void {
    const address = addresses.get(to);
    // A full queue means that the link is stalled, and an old request is worthless.
    if (address === undefined || socket.getSendQueueCount() > addresses.size) return;
    socket.send(packet, port, address.target, ignore);
  }

  private open({ localAddress: address, port, dscp }: FailureDetectorLink, name: string): Link | undefined {
    try {
      const fd = loadNative().openLeaseSocket({
        address,
        port,
        scopeOf: address,
        role: 'data',
        priority: SOCKET_PRIORITY,
        typeOfService: dscp ? dscp << 2 : LOW_DELAY,
        freeBind: true,
        // GRO finds a flow's socket by hash, not by content, so without this option the ring's frames would lose GRO.
        coalesce: true,
      });
      const family = isIPv6(address) ? 6 : 4;
      const socket = createSocket({ type: `udp${family}`, lookup: (host, _, done) => done(null, host, family) });
      const link: Link = { socket, port, addresses: new Map() };
      socket.on('error', ignore);
      socket.on('message', (bytes, { address: source }) => {
        for (let at = 0; at < bytes.length; at += PACKET_BYTES) {
          this.arrived(link, bytes.subarray(at, at + PACKET_BYTES), source);
        }
      });
      socket.bind({ fd, exclusive: true });
      return link;
    } catch (error) {
      this.warn(
        `Cannot open the lease socket on ${name} (${messageOf(error)}): only the token renews leases on this link, ` +
          'so a busy daemon may lose its lease',
      );
      return undefined;
    }
  }

  private arrived(link: Link, packet: Buffer, source: string): void {
    const message = decodePacket(packet, this.keys);
    if (message === undefined) return;
    const address = canonicalAddress(source);
    const isDirect = link.addresses.get(message.from)?.source === address;
    // Without a key, only the source address identifies the sender, or a relay that has checked it.
    if (this.keys.includes(null) && !isDirect && !this.mayRelay(link, address)) return;
    if (this.relay.arrived(message, isDirect)) {
      for (const next of this.links.values()) this.transmit(next, packet, message.to);
      return;
    }
    const grant = this.receive(message);
    if (grant !== undefined) this.send(grant, isDirect ? link : undefined);
  }

  private mayRelay({ addresses }: Link, address: string): boolean {
    return this.relay.routes !== undefined && [...addresses.values()].some(({ source }) => source === address);
  }
}

/** A packet that cannot be sent is a lost packet. The ring reports links that are down. */
function ignore(): void {
  // Nothing to do.
}
