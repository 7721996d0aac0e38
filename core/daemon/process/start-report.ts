import { closeSync, openSync, writeSync } from 'node:fs';

/** The background process's report to its parent. */
export type StartMessage =
  | { readonly kind: 'started' }
  | { readonly kind: 'waiting'; readonly text: string }
  | { readonly kind: 'failed'; readonly exitCode: number; readonly text: string };

/** The recipient of the start result. */
export interface StartReport {
  /** The node accepts commands and is forming a ring. */
  started(): void;
  /** The daemon waits for the network. If that has no limit, a boot script must go on, since it may bring the network up. */
  waiting?(text: string, isUnlimited: boolean): void;
  /** The daemon is about to exit with `exitCode`. Resolves when the text has been sent. */
  failed(exitCode: number, text: string): Promise<void>;
}

/** Selects the recipient: the parent choraled, cman_tool, or standard error. */
export function startReport(inBackground: boolean, variables: NodeJS.ProcessEnv): StartReport {
  if (inBackground) return reportToParent;
  const cmanPipe = variables['CMAN_PIPE'];
  return cmanPipe !== undefined && /^\d+$/.test(cmanPipe) ? reportToCmanTool(Number(cmanPipe)) : reportToStderr;
}

/**
 * `cman_tool join` passes its caller's standard error to the daemon, so a caller that captures it would wait until the daemon
 * exits. cman keeps it only for debugging: with `-d`, and without `-z`.
 *
 * Call this before any file is opened: Node.js has no dup2, so /dev/null must get the lowest free descriptor.
 */
export function releaseStandardError(variables: NodeJS.ProcessEnv): void {
  const isDebugging = variables['CMAN_DEBUG'] !== '0' && variables['CMAN_NOSTDERR_DEBUG'] === undefined;
  if (variables['CMAN_PIPE'] === undefined || isDebugging) return;
  closeSync(2);
  openSync('/dev/null', 'w');
}

export const reportToStderr: StartReport = {
  started: () => undefined,
  failed: (_exitCode, text) =>
    new Promise((resolve) => {
      process.stderr.write(`choraled: ${text}\n`, () => resolve());
    }),
};

const reportToParent: StartReport = {
  waiting: (text, isUnlimited) => {
    if (process.connected) process.send!({ kind: 'waiting', text } satisfies StartMessage, () => undefined);
    if (isUnlimited) reportToParent.started();
  },
  started: () => void sendToParent({ kind: 'started' }),
  failed: (exitCode, text) => sendToParent({ kind: 'failed', exitCode, text }),
};

/** `cman_tool join` reads the result from the pipe whose descriptor is in CMAN_PIPE. */
function reportToCmanTool(descriptor: number): StartReport {
  const write = (text: string): void => {
    try {
      writeSync(descriptor, `${text}\0`);
      closeSync(descriptor);
    } catch {
      // cman_tool has not waited for the result.
    }
  };
  return {
    started: () => write(`SUCCESS: ${process.pid}`),
    failed: async (_exitCode, text) => write(text.slice(0, MAX_CMAN_TOOL_CHARACTERS)),
  };
}

/** Number of characters that are sure to fit in cman_tool's single read. */
const MAX_CMAN_TOOL_CHARACTERS = 250;

function sendToParent(message: StartMessage): Promise<void> {
  return new Promise((resolve) => {
    if (!process.connected) {
      resolve();
      return;
    }
    process.send!(message, () => {
      if (process.connected) process.disconnect!();
      resolve();
    });
  });
}
