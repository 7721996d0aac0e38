import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { messageOf } from '../../base/errors.js';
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

function authenticate(path: string): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ path });
    const fail = (error: Error): void => {
      socket.destroy();
      reject(error);
    };
    const timer = setTimeout(
      () => fail(new Error(`it has not answered for ${AUTH_TIMEOUT_MS / 1000} s`)),
      AUTH_TIMEOUT_MS,
    );
    const closed = (): void => fail(new Error('it closed the connection'));
    let answer = '';
    const read = (chunk: Buffer): void => {
      answer += chunk.toString('latin1');
      if (!answer.includes('\r\n')) return;
      clearTimeout(timer);
      if (!answer.startsWith('OK')) {
        fail(new Error(`it rejects this user: ${answer.trim().slice(0, 100)}`));
        return;
      }
      socket.off('data', read).off('error', fail).off('close', closed);
      socket.write('BEGIN\r\n');
      socket.write(hello());
      resolve(socket);
    };
    socket.on('error', fail).on('close', closed).on('data', read);
    // A zero byte comes first; the kernel passes the sender's credentials with it.
    const uid = Buffer.from(`${process.getuid!()}`).toString('hex');
    socket.write(`\0AUTH EXTERNAL ${uid}\r\n`);
  });
}
