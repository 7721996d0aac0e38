import { rejects } from 'node:assert/strict';
import { AisHandle, AisLibrary, B_01_01, DispatchFlags, daemonBindings, type Session } from 'chorale/sdk';
import { CsError } from '../../../core/base/errors.js';
import { lostConnection } from '../../../core/client/protocol/connection-errors.js';
import type { ServiceConnection } from '../../../core/client/protocol/service-connection.js';

class Client extends AisHandle<object> {}

describe("a plugin's client whose connection ends", () => {
  for (const [kind, reason] of Object.entries({
    'with a remedy': lostConnection('the daemon closed it'),
    'without one': new CsError('ERR_LIBRARY', 'the daemon closed it'),
  }))
    it(`gets one code and one remedy for a reason ${kind}`, async () => {
      let end!: (reason: Error) => void;
      const connection: Partial<ServiceConnection> = { onClose: (listener) => void (end = listener), onEvent() {} };
      const library = new AisLibrary<object, Client>(
        { service: 'own', versions: [B_01_01], create: (session: Session<object>) => new Client(session) },
        { ...daemonBindings(), connect: () => Promise.resolve(connection as ServiceConnection) },
      );
      const dispatching = (await library.initialize({}, B_01_01)).dispatch(DispatchFlags.BLOCKING);
      end(reason);
      await rejects(dispatching, {
        message:
          'SA_AIS_ERR_LIBRARY: the service is gone: the daemon closed it. Finalize this handle and initialize again',
      });
    });
});
