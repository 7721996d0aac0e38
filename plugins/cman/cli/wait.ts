import { CommandError, CommandExit } from 'chorale/sdk/cli';
import { NodeState, type CmanClient } from '../client.js';

/** Resolves when the node is a member and, if requested, quorate. */
export async function wait(client: CmanClient, forQuorum: boolean, seconds?: number): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  await new Promise<void>((resolve, reject) => {
    const check = async (): Promise<void> => {
      const own = await client.node(0).catch(() => undefined);
      if (own?.state === NodeState.MEMBER && (!forQuorum || (await client.isQuorate()))) resolve();
    };
    const late = new CommandError(CommandExit.FAILED, `timed out after ${seconds} s: see "chorale cman status"`);
    if (seconds !== undefined) timer = setTimeout(() => void check().then(() => reject(late), reject), seconds * 1000);
    client.onClose(() => reject(new CommandError(CommandExit.FAILED, 'the daemon has stopped')));
    // A listener that does not answer would veto the node's leaving.
    const listening = client.listen(({ kind }) =>
      kind === 'shutdown' ? client.replyToShutdown(true) : void check().catch(reject),
    );
    listening.then(check).catch(reject);
  }).finally(() => clearTimeout(timer));
}
