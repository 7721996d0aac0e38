import { once } from 'node:events';
import { connect, isIPv6 } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { messageOf } from '../../../base/errors.js';
import { CommandExit } from '../../../client/command/exit-codes.js';
import { MAX_MANAGED_BYTES } from '../../../daemon/config/managed.js';
import {
  DEFAULT_JOIN_PORT,
  connectWithToken,
  readLines,
  sendLine,
  type JoinToken,
  type JoinerMessage,
  type SponsorMessage,
} from '../protocol/join-channel.js';
import { CommandError, failed, usage } from '../../../client/command/context.js';

const NEW_TOKEN = 'run "chorale node token" on a node of the cluster, and use the command that it prints';

/** Accepts HOST, HOST:PORT, an IPv6 address, and [ADDRESS]:PORT. */
export function endpointOf(text: string): { host: string; port: number } {
  if (isIPv6(text)) return { host: text, port: DEFAULT_JOIN_PORT };
  const [, bracketed, plain, port = `${DEFAULT_JOIN_PORT}`] = /^(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  if (host !== undefined && Number(port) >= 1 && Number(port) <= 65535) return { host, port: Number(port) };
  throw usage('name the node as HOST, HOST:PORT or [ADDRESS]:PORT');
}

/** The joining host's end of the channel to the node that issued its token. */
export class SponsorLink {
  private readonly received: SponsorMessage[] = [];
  private wake = (): void => undefined;

  private constructor(private readonly socket: TLSSocket) {
    socket.on('close', () => this.wake());
    readLines(socket, 2 * MAX_MANAGED_BYTES, (message) => {
      this.received.push(message as SponsorMessage);
      this.wake();
    });
  }

  /** Resolves once both sides have proved to have the token. */
  static async open(host: string, port: number, token: JoinToken, timeoutMs: number): Promise<SponsorLink> {
    const socket = connect({ host, port });
    const signal = AbortSignal.timeout(timeoutMs);
    let isConnected = false;
    try {
      await once(socket, 'connect', { signal });
      isConnected = true;
      return new SponsorLink(await connectWithToken(socket, token, signal));
    } catch (error) {
      socket.destroy();
      throw failed(explanationOf(error as NodeJS.ErrnoException, host, port, isConnected));
    }
  }

  send(message: JoinerMessage): void {
    sendLine(this.socket, message);
  }

  /** The next message, which must be of this kind. Rejects with the node's reason if it refuses. */
  async next<Kind extends SponsorMessage['kind']>(
    kind: Kind,
    until: AbortSignal,
  ): Promise<SponsorMessage & { kind: Kind }> {
    const wake = (): void => this.wake();
    until.addEventListener('abort', wake);
    while (this.received.length === 0 && !this.socket.destroyed && !until.aborted) {
      await new Promise<void>((resolve) => (this.wake = resolve));
    }
    until.removeEventListener('abort', wake);
    const message = this.received.shift();
    if (message?.kind === kind) return message as SponsorMessage & { kind: Kind };
    if (message?.kind === 'refused')
      throw new CommandError(
        CommandExit.FAILED,
        `the cluster refuses: ${message.reason}`,
        undefined,
        message.code ?? 'change-refused',
      );
    if (message !== undefined) throw failed('the node speaks another protocol: install the same version of Chorale');
    if (until.aborted) throw failed(messageOf(until.reason));
    throw failed(`the node has closed the connection: see its log. When all nodes are up, ${NEW_TOKEN}`);
  }

  close(): void {
    this.socket.destroy();
  }
}

function explanationOf(
  { code, name, message }: NodeJS.ErrnoException,
  host: string,
  port: number,
  isConnected: boolean,
): string {
  if (code === 'ECONNREFUSED') {
    return `${host} refuses connections on TCP port ${port}: the token is used or expired, or that is not a ring address of the node that issued it; ${NEW_TOKEN}`;
  }
  if (name === 'AbortError')
    return `${host} does not answer on TCP port ${port}: check the address and the firewall there`;
  if (!isConnected)
    return `${host} cannot be reached on TCP port ${port} (${message}): check the address and the firewall there`;
  return `${host} does not accept the token: it is wrong, used or expired, or another node issued it; ${NEW_TOKEN}`;
}
