import { connect, type Socket } from 'node:net';
import { messageOf } from '../../../base/errors.js';
import { hello } from './message.js';

const DEFAULT_BUS = 'unix:path=/run/dbus/system_bus_socket';
/** The timeout for authentication with the bus. */
const AUTH_TIMEOUT_MS = 5000;

/** The sockets in a D-Bus address: `unix:path=/run/...;unix:abstract=...`. */
export function socketsOf(address: string): string[] {
  return address.split(';').flatMap((one) => {
    const [, kind, value] = /^unix:(?:[^,]*,)*?(path|abstract)=([^,]+)/.exec(one) ?? [];
    if (value === undefined) return [];
    const path = decodeURIComponent(value);
    return [kind === 'path' ? path : `\0${path}`];
  });
}

/** Connects to the system bus and authenticates. Rejects with an Error that names the address. */
export async function connectBus(environment = process.env): Promise<Socket> {
  const address = environment['DBUS_SYSTEM_BUS_ADDRESS'] || DEFAULT_BUS;
  const sockets = socketsOf(address);
  let problem: unknown = new Error('it names no Unix socket');
  for (const path of sockets) {
    try {
      return await authenticate(path);
    } catch (error) {
      problem = error;
    }
  }
  throw new Error(`the system bus ${address} cannot be used: ${messageOf(problem)}`, { cause: problem });
}

async function authenticate(path: string): Promise<Socket> {
  const socket = connect({ path });
  const late = new Error(`it has not answered for ${AUTH_TIMEOUT_MS / 1000} s`);
  const timer = setTimeout(() => socket.destroy(late), AUTH_TIMEOUT_MS);
  // A zero byte comes first; the kernel passes the sender's credentials with it.
  socket.write(`\0AUTH EXTERNAL ${Buffer.from(`${process.getuid!()}`).toString('hex')}\r\n`);
  try {
    let answer = '';
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
      answer += (chunk as Buffer).toString('latin1');
      if (!answer.includes('\r\n')) continue;
      if (!answer.startsWith('OK')) throw new Error(`it rejects this user: ${answer.trim().slice(0, 100)}`);
      socket.on('error', () => undefined).write(Buffer.concat([Buffer.from('BEGIN\r\n'), hello()]));
      return socket;
    }
    throw new Error('it closed the connection');
  } catch (error) {
    socket.destroy();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}
