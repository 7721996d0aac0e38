import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { isIPv6 } from 'node:net';
import { messageOf } from '../../../base/errors.js';
import type { ClusterEvent, Warn, Target } from '../events.js';
import { trapOf } from './trap.js';

const PORT = 162;
/** The limit of traps that wait for name resolution; further traps are dropped. */
const MAX_QUEUED = 1000;
/** The time that `close` waits for them. */
const CLOSE_TIMEOUT_MS = 2000;

/** The destination of traps. */
export interface Manager {
  readonly host: string;
  readonly port: number;
  /** Missing: IPv4, and IPv6 where the name has no other address. */
  readonly family?: 4 | 6;
}

/** Parses net-snmp's syntax: `host`, `host:port`, `udp:...`, `udp6:...`, `[address]:port`. Throws an Error if it is invalid. */
export function parseManager(text: string): Manager {
  const [, transport = 'udp', address = ''] = /^(?:(udp6?|tcp6?|unix|dtls\w*):)?(.*)$/i.exec(text) ?? [];
  const wrong = new Error(`${text} is not a valid SNMP manager: give a host, or host:port; traps are sent over UDP`);
  if (!/^udp6?$/i.test(transport)) throw wrong;
  const plain = isIPv6(address) ? [address, address] : /^(?:\[([^\]]+)\]|([^:]+))(?::(\d+))?$/.exec(address);
  const host = plain?.[1] ?? plain?.[2];
  const port = Number(plain?.[3] ?? PORT);
  if (!host || /\s/.test(host) || port < 1 || port > 65535) throw wrong;
  return { host, port, ...(transport.endsWith('6') || isIPv6(host) ? { family: 6 } : {}) };
}

/** Sends traps over UDP, without confirmation of delivery. */
export class SnmpTarget implements Target {
  private requestId = Math.floor(Math.random() * 0x7fffffff);
  private waiting = 0;
  private last: Promise<void> = Promise.resolve();

  constructor(
    private readonly manager: Manager,
    private readonly community: string,
    private readonly complain: Warn,
  ) {}

  notify(event: ClusterEvent): void {
    const trap = trapOf(event, this.community, this.requestId);
    if (trap === undefined) return;
    this.requestId = (this.requestId + 1) & 0x7fffffff;
    if (this.waiting >= MAX_QUEUED) {
      this.complain(`a trap for ${this.manager.host} is lost: ${MAX_QUEUED} traps are waiting for name resolution`);
      return;
    }
    this.waiting++;
    this.last = this.last
      .then(() => this.send(trap))
      .catch((error: unknown) => this.complain(`a trap for ${this.manager.host} is lost: ${messageOf(error)}`))
      .finally(() => this.waiting--);
  }

  async close(): Promise<void> {
    await Promise.race([this.last, new Promise((resolve) => setTimeout(resolve, CLOSE_TIMEOUT_MS).unref())]);
  }

  private async send(trap: Uint8Array): Promise<void> {
    const { host, port, family } = this.manager;
    const found = family === 6 ? await lookup(host, 6) : await lookup(host, 4).catch(() => lookup(host, 6));
    const socket = createSocket(found.family === 6 ? 'udp6' : 'udp4');
    try {
      await new Promise<void>((resolve, reject) => {
        socket.on('error', reject);
        socket.send(trap, port, found.address, (error) => (error ? reject(error) : resolve()));
      });
    } finally {
      socket.close();
    }
  }
}
