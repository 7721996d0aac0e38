import { messageOf } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import { MessageView } from '../../base/message-view.js';
import type { TurnTask } from '../../base/turns.js';
import type { Client } from '../../host/contract/client-handling.js';
import { ClientWrites } from '../cmap/client-writes.js';
import { replaceEntries, requireTypes, type ConfigurationEntry } from '../cmap/configuration.js';
import { Icmap } from '../cmap/icmap.js';
import { Refusals } from '../handlers.js';
import { ConfdbEngine } from './engine.js';
import type { ConfdbDefaults } from './sources.js';

export interface StandaloneContent {
  readonly entries: readonly ConfigurationEntry[];
  readonly defaults: ConfdbDefaults;
}

const logger: Logger = { enabled: () => false, log: () => undefined };

/** No ring waits for this process. */
function task(step: () => boolean): TurnTask {
  const run = (): void => {
    while (step());
  };
  return { isPending: false, run, schedule: run, cancel: () => undefined };
}

/** A private database for one program without a daemon. Resolves to the function that takes its requests. */
export async function standaloneConfdb(
  read: () => Promise<StandaloneContent>,
  typeOf: Parameters<typeof requireTypes>[1],
  respond: Client['respond'],
): Promise<(request: Uint8Array) => void> {
  const map = new Icmap();
  let content: StandaloneContent;
  const load = async (): Promise<void> => replaceEntries(map, (content = await read()).entries);
  requireTypes(map, typeOf);
  await load();
  const engine = new ConfdbEngine({
    logger,
    map,
    turns: { task },
    writes: new ClientWrites(map, new Refusals(logger), logger, () => 0),
    defaults: () => content.defaults,
    reload: (done) =>
      void load().then(
        () => done(),
        (error: unknown) => done(messageOf(error)),
      ),
  });
  // The program can read the file itself, so nothing is hidden from it.
  const client: Client = { id: 1, pid: 0, uid: 0, gid: 0, respond, event: () => undefined };
  engine.clientConnected(client);
  return (request) => {
    const message = MessageView.over(request);
    const handle = engine.requests[message.u32(0)];
    if (handle === undefined)
      throw new Error('libconfdb.so.4 is newer than this command: install the same release of both');
    handle(client, message);
  };
}
