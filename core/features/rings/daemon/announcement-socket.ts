import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { attempt, messageOf } from '../../../base/errors.js';
import { scopeOf } from '../../../daemon/config/addresses.js';
import { ExitCode, StartError } from '../../../host/contract/errors.js';

/** All clusters share these groups, so that a peer with another cluster name is heard and can be named. */
const GROUPS = { udp4: '239.255.54.15', udp6: 'ff15::5415' } as const;

export const isWildcard = (address: string): boolean => address === '0.0.0.0' || address === '::';

/** The UDP sockets of discovery. A node on a loopback address exchanges datagrams with loopback addresses only. */
export class AnnouncementSocket {
  private readonly type: 'udp4' | 'udp6';
  private readonly isLoopback: boolean;
  private readonly usesMulticast: boolean;
  private own: Socket | undefined;
  /** Receives the group's datagrams, which a socket that is bound to one address does not. */
  private group: Socket | undefined;
  private hearsGroup = true;
  private isBinding = false;

  constructor(
    private readonly address: string,
    private readonly port: number,
    multicast: boolean,
    private readonly receive: (bytes: Uint8Array, from: string) => void,
  ) {
    this.type = isIPv4(address) ? 'udp4' : 'udp6';
    this.isLoopback = scopeOf(address) === 'loopback';
    this.usesMulticast = multicast && address !== '::1';
  }

  /** Resolves to false if the host lacks the address. Rejects with a StartError. */
  async open(): Promise<boolean> {
    const { address, port } = this;
    try {
      this.own = await this.bind(address, false);
      if (!this.usesMulticast) return true;
      this.own.setMulticastTTL(this.isLoopback ? 0 : 1);
      this.group = isWildcard(address) ? this.own : await this.bind(GROUPS[this.type], true);
      return true;
    } catch (error) {
      this.close();
      if ((error as NodeJS.ErrnoException).code === 'EADDRNOTAVAIL') return false;
      const remedy =
        'Set rings.port to a free port in all rings, or give each node of this host its own address in rings.listen';
      const text = `UDP port ${port} of ${address} cannot be used to find other rings: ${messageOf(error)}. ${remedy}`;
      throw new StartError(ExitCode.TRANSPORT, text, { cause: error });
    }
  }

  /** A datagram that cannot be sent counts as lost. */
  unicast(bytes: Uint8Array, to: string): void {
    if (this.mayTalkTo(to)) this.own?.send(bytes, this.port, to);
  }

  /** Also joins the group on interfaces that have appeared. */
  multicast(bytes: Uint8Array): void {
    const { own } = this;
    if (own === undefined || !this.usesMulticast) return;
    const names = attempt(() => this.interfaces()) ?? [];
    if (this.hearsGroup) this.join(names);
    for (const name of names) {
      attempt(() => {
        own.setMulticastInterface(name);
        own.send(bytes, this.port, GROUPS[this.type]);
      });
    }
  }

  hearMulticast(isWanted: boolean): void {
    const { own, group } = this;
    if (isWanted === this.hearsGroup || own === undefined || !this.usesMulticast) return;
    this.hearsGroup = isWanted;
    const names = attempt(() => this.interfaces()) ?? [];
    if (isWanted) this.join(names);
    else if (group === own) for (const name of names) attempt(() => own.dropMembership(GROUPS[this.type], name));
    else {
      // Linux delivers a group's datagrams to all sockets on the port while any daemon of the host is a member.
      group?.close();
      this.group = undefined;
    }
  }

  close(): void {
    for (const socket of new Set([this.own, this.group])) socket?.close();
    this.own = this.group = undefined;
  }

  /** An interface may vanish at any time, lack multicast, or be a member already. The next multicast repeats what has failed. */
  private join(names: readonly string[]): void {
    const { group } = this;
    if (group !== undefined) for (const name of names) attempt(() => group.addMembership(GROUPS[this.type], name));
    else if (!this.isBinding) void this.reopenGroup(names);
  }

  private async reopenGroup(names: readonly string[]): Promise<void> {
    this.isBinding = true;
    const group = await this.bind(GROUPS[this.type], true).catch(() => undefined);
    this.isBinding = false;
    if (group === undefined || this.own === undefined || !this.hearsGroup) return void group?.close();
    this.group = group;
    this.join(names);
  }

  private mayTalkTo(address: string): boolean {
    return !this.isLoopback || scopeOf(address) === 'loopback';
  }

  /** As the socket options name them: by an address for IPv4, by the zone for IPv6. */
  private interfaces(): string[] {
    const { address, type } = this;
    if (type === 'udp4' && !isWildcard(address)) return [address];
    return Object.entries(networkInterfaces()).flatMap(([name, all = []]) => {
      const usable = all.filter(({ family, internal }) => !internal && family === (type === 'udp4' ? 'IPv4' : 'IPv6'));
      const found = usable.find((one) => isWildcard(address) || one.address === address.split('%')[0]);
      return found === undefined ? [] : [type === 'udp4' ? found.address : `::%${name}`];
    });
  }

  private async bind(address: string, reuseAddr: boolean): Promise<Socket> {
    const { type } = this;
    const socket = createSocket({
      type,
      reuseAddr,
      ipv6Only: type === 'udp6',
      // All addresses are numeric. The default lookup would delay a datagram until another multicast interface is selected.
      lookup: (host, _options, done) => done(null, host, type === 'udp4' ? 4 : 6),
    });
    socket.on('message', (bytes, from) => this.mayTalkTo(from.address) && this.receive(bytes, from.address));
    socket.on('error', () => undefined);
    const bound = once(socket, 'listening');
    socket.bind({ address, port: this.port, exclusive: true });
    await bound.catch((error: unknown) => {
      socket.close();
      throw error;
    });
    return socket;
  }
}
