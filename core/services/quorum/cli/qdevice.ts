import { requestMessage, responseBody } from '../../../client/protocol/client-message.js';
import { connect } from '../../../client/connect.js';
import { withService, failed, type DaemonChoice } from '../../../client/command/context.js';
import { openVotes } from './status.js';

const QDEVICE_UNREGISTER = 6;
const NAME_BYTES = 256;

/**
 * Unregisters the node's quorum device and resolves to its name. It sends a raw request, because the client library allows this only
 * to the program that registered the device.
 */
export async function removeQdevice(choice: DaemonChoice): Promise<string> {
  const { qdevice } = await withService(choice, openVotes, (client) => client.info());
  if (qdevice === undefined) throw failed('no quorum device is registered on this node: nothing to remove');
  const body = Buffer.alloc(NAME_BYTES);
  body.write(qdevice.name, 0, NAME_BYTES - 1);
  await withService(
    choice,
    (where) => connect('votequorum', where),
    async (connection) => {
      const answer = await connection.request(requestMessage(QDEVICE_UNREGISTER, body));
      responseBody(answer, 'votequorum would not unregister the device');
    },
  );
  return qdevice.name;
}
