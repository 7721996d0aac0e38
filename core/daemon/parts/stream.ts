import { CsError, messageOf } from '../../base/errors.js';
import { checkResources, descriptorLimit } from '../ipc/admission.js';
import { authorize } from '../ipc/authorization.js';
import { StreamServer, type StreamAccess } from '../ipc/stream/server.js';
import { optionalNative, type NativeAddon } from '../../platform/native.js';
import { prepareDirectory } from '../../client/protocol/socket-path.js';
import { streamPath } from '../../client/protocol/stream.js';
import { accessRules } from './access.js';
import { dependencies } from './dependencies.js';
import { definePart, type Part, type PartContext } from './part.js';

/** The stream socket. Without the addon it is the node's only socket, and serves everything to the node's own user. */
export const streamPart = definePart('stream socket', {
  uses: { options: dependencies.options },
  create: (daemon, { options }): Part => {
    const { socketPath } = options;
    let server: StreamServer | undefined;
    return {
      start: async () => {
        const [native, log, path] = [optionalNative(), daemon.loggerOf('IPC'), streamPath(socketPath)];
        prepareDirectory(socketPath);
        server = new StreamServer({ gate: daemon.node.clients, log, access: native && accessOf(daemon, native) });
        try {
          await server.listen(path);
        } catch (error) {
          const text = `clients cannot be served at ${path}: ${messageOf(error)}`;
          if (native === undefined) throw new Error(text, { cause: error });
          log.log(
            'warning',
            `${text}. Containers need that socket: give its directory to the daemon's user, and restart`,
          );
        }
      },
      stop: () => server?.close(),
    };
  },
});

function accessOf(daemon: PartContext, native: NativeAddon): StreamAccess {
  const { hub, host } = daemon.node;
  const [rules, limit] = [accessRules(daemon), descriptorLimit()];
  // The other services trust a client's pid, or control the host.
  const hasSessions = (service: string): boolean =>
    hub.hasSessions(service) || host.isReserved(service) || host.service(service)?.hasSessions === true;
  return {
    identify: (descriptor) => native.socketPeer(descriptor),
    admit: (service, peer, descriptor) => {
      const credentials = authorize({ ...peer, usesStream: true }, rules, false, service);
      checkResources(descriptor, limit);
      if (hasSessions(service) || !hub.serviceNames.includes(service)) return credentials;
      throw new CsError('ERR_NOT_SUPPORTED', `the stream socket serves only connect(), and not service "${service}"`);
    },
  };
}
