import { CsError, CsErrorCode } from '../../../base/errors.js';
import { lostConnection } from '../../../client/protocol/connection-errors.js';
import { connectLibqb } from '../../../client/libqb/connect.js';
import { isAbsentDaemon } from '../../../client/libqb/daemon-user.js';
import { RESPONSE_HEADER_BYTES, requestMessage } from '../../../client/protocol/client-message.js';
import { SERVICE, bodyOf, socketOf } from './messages.js';
import type { IpcBytes } from './types.js';

/** The offset of the error code in a response. */
const ERROR_AT = 16;

/** The options of `connectIpc`. */
export interface IpcClientOptions {
  /** Gets the server's events, in order. */
  onEvent?(event: IpcBytes): void;
  /** The time within which the server has to accept the connection. Default: 5000. */
  readonly timeoutMs?: number;
}

/** A connection to a server, from `connectIpc`. */
export interface IpcClient extends Disposable {
  /** Resolves to the response. Rejects with CS_ERR_FAILED_OPERATION if the handler throws, or CS_ERR_LIBRARY if the connection ends. */
  request(data: Uint8Array | string): Promise<IpcBytes>;
  /** Resolves when the connection has ended: to undefined after `close`, and otherwise to the reason. */
  readonly closed: Promise<Error | undefined>;
  /** Ends the connection, and rejects the requests that wait. */
  close(): void;
}

const bufferOf = ({ buffer, byteOffset, length }: Uint8Array): Buffer => Buffer.from(buffer, byteOffset, length);

/** Connects to the server that `listenIpc` has started at `path`. Rejects with a CsError. */
export async function connectIpc(path: string, options: IpcClientOptions = {}): Promise<IpcClient> {
  const name = socketOf(path);
  // The errors of the shared code advise on the daemon's configuration.
  const connection = await connectLibqb(SERVICE, { name, timeoutMs: options.timeoutMs ?? 5000 }).catch(
    (error: CsError) => {
      if (isAbsentDaemon(error)) throw new CsError('ERR_LIBRARY', `no server listens at ${name}: start it first`);
      if (error.code !== CsErrorCode.ERR_ACCESS) throw error;
      throw new CsError(
        'ERR_ACCESS',
        `this user may not connect to ${name}: see its directory, and the server's option "accept". Only a server that runs as root serves other users`,
      );
    },
  );
  const ended = (): CsError => lostConnection(`the connection to ${name} has ended`);
  connection.onEvent((event) => options.onEvent?.(bufferOf(event).subarray(RESPONSE_HEADER_BYTES)));
  const close = (): void => connection.close();
  return {
    async request(data) {
      const message = requestMessage(0, bodyOf(data, 'a request'));
      const response = await connection.request(message).then(bufferOf, (cause: unknown) => {
        throw Object.assign(ended(), { cause });
      });
      const [code, body] = [response.readInt32LE(ERROR_AT), response.subarray(RESPONSE_HEADER_BYTES)];
      if (code !== CsErrorCode.OK) throw new CsError(code, body.toString());
      return body;
    },
    closed: new Promise((resolve) => connection.onClose((reason) => resolve(reason && ended()))),
    close,
    [Symbol.dispose]: close,
  };
}
