import { CommandError, CommandExit } from 'chorale/sdk/cli';
import { SaError } from 'chorale/sdk/library';
import type { FenceClient, FenceNodeStatus } from '../client.js';

const POLL_MS = 200;
const RETRY_MS = 3000;

/** A request of dlm_controld to its fence agent. */
export interface DlmRequest {
  readonly nodeId: number;
  /** The time at which dlm_controld saw the node fail. */
  readonly since: Date;
}

export interface DlmWaiting {
  sleep(ms: number): Promise<void>;
  /** Called when the reason for waiting changes. */
  progress(text: string): void;
}

/** Reads the `name=value` lines that dlm_controld writes to its agent. */
export function parseDlmRequest(input: string): DlmRequest {
  const values = new Map(input.split('\n').map((line) => line.trim().split('=') as [string, string | undefined]));
  // With `unfence_all`, dlm_controld names its own node, which must not be fenced for that.
  if (values.has('action'))
    throw new CommandError(
      CommandExit.USAGE,
      'this agent takes no "action": remove it, and "unfence_all", from dlm.conf. The fence service unfences each node',
    );
  const numberOf = (name: string, meaning: string): number => {
    if (/^\d{1,10}$/.test(values.get(name) ?? '')) return Number(values.get(name));
    throw new CommandError(CommandExit.USAGE, `standard input needs a line "${name}=" with ${meaning}`);
  };
  return {
    nodeId: numberOf('node', "the node's id"),
    since: new Date(1000 * numberOf('fail_time', 'the time of the failure, in seconds since 1970')),
  };
}

/**
 * Resolves when the node can no longer use the locks that it had at its failure. It outlasts failed attempts, because dlm_controld
 * never repeats an agent that has failed.
 */
export async function awaitFencing(client: FenceClient, request: DlmRequest, waiting: DlmWaiting): Promise<void> {
  const { nodeId, since } = request;
  let lastText = '';
  const wait = (ms: number, text: string): Promise<void> => {
    if (text !== lastText) waiting.progress((lastText = text));
    return waiting.sleep(ms);
  };
  for (;;) {
    const { quorate, nodes } = await client.status();
    const node = nodes.find((one) => one.nodeId === nodeId);
    if (!quorate) {
      await wait(POLL_MS, `waiting for quorum, to fence node ${nodeId}`);
    } else if (node?.state === 'victim') {
      // A request would cut short the delays of the configuration.
      await wait(POLL_MS, `waiting until ${node.name} is fenced: see "chorale fence status"`);
    } else if (node?.state === 'fenced' || (node !== undefined && (await hasRejoinedCleanly(client, node, since)))) {
      return;
    } else {
      // The service has seen no failure, as when only dlm_controld has died.
      try {
        return await client.fence(nodeId, { by: 'dlm_controld', since });
      } catch (error) {
        if (!isTemporary(error)) throw error;
        await wait(RETRY_MS, `fencing of ${node?.name} has failed, and is repeated: ${error.advice}`);
      }
    }
  }
}

async function hasRejoinedCleanly(client: FenceClient, node: FenceNodeStatus, since: Date): Promise<boolean> {
  if (node.state !== 'member') return false;
  const events = await client.history();
  return events.some(({ nodeId, isClean, timeMs }) => nodeId === node.nodeId && isClean && timeMs >= since.getTime());
}

function isTemporary(error: unknown): error is SaError {
  return error instanceof SaError && /_ERR_(FAILED_OPERATION|TRY_AGAIN|TIMEOUT)$/.test(error.spec);
}
