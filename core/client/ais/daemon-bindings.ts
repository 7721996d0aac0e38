import { nodeClock } from '../../platform/node-clock.js';
import { NodeEntropy } from '../../platform/node-entropy.js';
import { SaError } from '../protocol/ais/error.js';
import type { LibraryBindings } from './library.js';
import { connect, type ConnectOptions } from '../connect.js';

/** Options of an AIS library: the daemon to connect to, or a complete set of bindings. */
export type LibraryOptions = ConnectOptions | LibraryBindings;

/** Creates the bindings for the daemon on this host. Existing bindings are returned unchanged. */
export function daemonBindings(options: LibraryOptions = {}): LibraryBindings {
  if (typeof options !== 'object' || options === null) {
    throw new SaError(
      'ERR_INVALID_PARAM',
      `${String(options)} does not identify a daemon; pass { instance: 'NAME' } or { path }`,
    );
  }
  if ('entropy' in options) return options;
  return {
    connect: (service) => connect(service, options),
    daemonName: options.path ?? options.instance ?? '',
    clock: nodeClock,
    entropy: new NodeEntropy(),
  };
}
