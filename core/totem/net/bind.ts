import type { NativeSocket, NativeSocketOptions, NativeUdpEndpoints } from '../../platform/native.js';
import { DEFAULT_BIND_ATTEMPTS } from './options.js';

/** Binds a socket, and retries while the address is in use or missing. The error includes the remedy. */
export async function bindWithRetry(
  endpoints: NativeUdpEndpoints,
  options: NativeSocketOptions,
  attempts = DEFAULT_BIND_ATTEMPTS,
): Promise<NativeSocket> {
  for (let attempt = 1; ; attempt++) {
    try {
      return endpoints.bind(options);
    } catch (error) {
      // Only system errors can be temporary; invalid options are not.
      if ((error as NodeJS.ErrnoException).code === undefined) throw error;
      if (attempt >= attempts) throw cannotBind(options, attempt, error as NodeJS.ErrnoException);
    }
    await new Promise((resolve) => setTimeout(resolve, 100 * attempt));
  }
}

/** Its cause is the system's error. */
export class UdpBindError extends Error {}

function cannotBind(options: NativeSocketOptions, attempts: number, error: NodeJS.ErrnoException): Error {
  const advice =
    error.code === 'EADDRINUSE'
      ? 'Another program uses this port: stop it, or set another totem.interface.mcastport.'
      : error.code === 'EADDRNOTAVAIL'
        ? 'No interface of this machine has this address: bring it up, or correct ring0_addr in the nodelist.'
        : 'Check that this process may bind this address and port.';
  return new UdpBindError(
    `Cannot bind UDP ${options.address} port ${options.port} after ${attempts} attempts: ${error.message}. ${advice}`,
    { cause: error },
  );
}
