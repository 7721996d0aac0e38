import { ClusterError, connect, type Cluster } from '../client/index.js';
import { CommandError, explained, timeoutOf, type DaemonChoice } from '../../../client/command/context.js';
import { CommandExit } from '../../../client/command/exit-codes.js';

/** Runs `work` with a client of the cluster, whose calls have the command's timeout. Rejects with a CommandError. */
export async function withCluster<T>(
  choice: DaemonChoice,
  work: (cluster: Cluster) => Promise<T>,
  name?: string,
): Promise<T> {
  let cluster: Cluster | undefined;
  try {
    const { socket: path, instance } = choice;
    cluster = await connect({
      ...(path && { path }),
      ...(instance && { instance }),
      timeoutMs: timeoutOf(choice),
      name,
    });
    return await work(cluster);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    if (cluster !== undefined) {
      throw new CommandError(
        error.code === 'INVALID_ARGUMENT' ? CommandExit.USAGE : CommandExit.FAILED,
        error.message,
        error.code,
      );
    }
    const usesStream = choice.socket === undefined && Boolean(process.env['CHORALE_STREAM']);
    const cause = usesStream ? undefined : explained(error.cause, choice, false);
    throw cause instanceof CommandError ? cause : new CommandError(CommandExit.NO_DAEMON, error.message, error.code);
  } finally {
    await cluster?.close();
  }
}
