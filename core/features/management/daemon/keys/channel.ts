/** The channel of a key rotation: the join channel's TLS on the ring's TCP port, with a pre-shared key that is derived from the ring's. */
import { hkdfSync } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { withScope } from '../../../../base/ip-address.js';
import { KEY_REQUEST } from '../../../../totem/net/failure-detector/liveness-connections.js';
import type { FailureDetectorLink } from '../../../../totem/net/failure-detector/options.js';
import { connectWithToken, readLines, sendLine, tokenServer, type JoinToken } from '../../protocol/join-channel.js';

const HANDSHAKE_MS = 10_000;
const ANSWER_MS = 45_000;
const MAX_RECEIVED_BYTES = 65_536;

/** Sends a request, and resolves to its answer. */
export type Call = (request: object) => Promise<object>;

export interface Channel {
  readonly call: Call;
  /** Resolves when the peer has noticed, so that it is free for the next rotation. */
  close(): Promise<unknown>;
}

export function tokenOf(leaseKey: Uint8Array): JoinToken {
  const bytes = Buffer.from(hkdfSync('sha256', leaseKey, '', 'chorale key rotation 1', 40));
  return { identity: bytes.toString('hex', 0, 8), key: bytes.subarray(8) };
}

/** Names this node's tokens, since it has several during a rotation, and calls `serve` if the peer has one of them. */
export function acceptChannel(socket: Socket, tokens: readonly JoinToken[], serve: (socket: TLSSocket) => Call): void {
  const timer = setTimeout(() => socket.destroy(), HANDSHAKE_MS).unref();
  const server = tokenServer((_socket, identity) => tokens.find((one) => one.identity === identity)?.key ?? null);
  server.on('secureConnection', (secure) => {
    clearTimeout(timer);
    secure.on('error', () => undefined).setKeepAlive(true, HANDSHAKE_MS);
    secure.setTimeout(2 * ANSWER_MS, () => secure.destroy());
    const call = serve(secure);
    readLines(secure, MAX_RECEIVED_BYTES, (request) => void call(request).then((answer) => sendLine(secure, answer)));
  });
  socket.write(
    `${tokens.map(({ identity }) => identity).join(' ')}\n`,
    (error) => error ?? server.emit('connection', socket),
  );
}

/** Rejects with the cause and the remedy. */
export async function openChannel(
  { localAddress, port }: FailureDetectorLink,
  address: string,
  tokens: readonly JoinToken[],
): Promise<Channel> {
  const socket = connect({ host: withScope(address, localAddress), port, localAddress }).on('error', () => undefined);
  const end = new AbortController();
  const { signal } = end;
  setTimeout(() => end.abort(), HANDSHAKE_MS).unref();
  socket.on('close', () => end.abort());
  let problem = `does not answer on TCP port ${port} of ${address}: start it, open the port, or remove the node`;
  try {
    await once(socket, 'data', { signal });
    problem = 'ignores the request: compare the nodelists';
    socket.write(KEY_REQUEST);
    const identities = String(await once(socket, 'data', { signal }));
    problem = 'has another key: copy the key file of the ring there, and restart it';
    const token = tokens.find(({ identity }) => identities.includes(identity));
    if (token === undefined) throw new Error('no common key');
    problem = 'has not completed the handshake: repeat the command';
    const secure = await connectWithToken(socket, token, signal);
    return channelOn(secure);
  } catch (error) {
    socket.destroy();
    throw new Error(problem, { cause: error });
  }
}

function channelOn(socket: TLSSocket): Channel {
  let answered: (answer: object) => void = () => undefined;
  readLines(socket, MAX_RECEIVED_BYTES, (answer) => answered(answer));
  const lost = new Promise<object>((resolve) =>
    socket.on('close', () => resolve({ problem: 'the connection was lost' })),
  );
  const close = (): Promise<unknown> => {
    socket.end().setTimeout(HANDSHAKE_MS, () => socket.destroy());
    return lost;
  };
  const call: Call = (request) => {
    const timer = setTimeout(() => socket.destroy(), ANSWER_MS).unref();
    sendLine(socket, request);
    return Promise.race([new Promise<object>((resolve) => (answered = resolve)), lost]).finally(() =>
      clearTimeout(timer),
    );
  };
  return { call, close };
}
