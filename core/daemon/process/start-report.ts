import { closeSync, openSync, writeSync } from 'node:fs';

/** What the process in the background tells the one that started it. */
export type StartMessage =
  { readonly kind: 'started' } | { readonly kind: 'failed'; readonly exitCode: number; readonly text: string };

/** Who wants to know whether the daemon has started. */
export interface StartReport {
  /** The node runs: it takes commands and forms a ring. */
  started(): void;
  /** It does not, and ends with `exitCode`. Resolves when the text is on its way to the person. */
  failed(exitCode: number, text: string): Promise<void>;
}

/** To whoever has started this process: itself in the foreground, cman_tool, or a person. */
export function startReport(inBackground: boolean, variables: NodeJS.ProcessEnv): StartReport {
  if (inBackground) return reportToParent;
  const cmanPipe = variables['CMAN_PIPE'];
  return cmanPipe !== undefined && /^\d+$/.test(cmanPipe) ? reportToCmanTool(Number(cmanPipe)) : reportToStderr;
}

/**
 * `cman_tool -z join` leaves the daemon its caller's standard error, and whoever captures that would wait for the daemon's end.
 * Call it before any file is opened: Node.js has no dup2, so /dev/null must get the lowest free descriptor.
 */
export function releaseStandardError(variables: NodeJS.ProcessEnv): void {
  if (variables['CMAN_PIPE'] === undefined || variables['CMAN_NOSTDERR_DEBUG'] === undefined) return;
  closeSync(2);
  openSync('/dev/null', 'w');
}

/** The person at the terminal, or the journal. */
export const reportToStderr: StartReport = {
  started: () => undefined,
  failed: (_exitCode, text) =>
    new Promise((resolve) => {
      process.stderr.write(`choraled: ${text}\n`, () => resolve());
    }),
};

/** The process that waits for this one to start. */
const reportToParent: StartReport = {
  started: () => void tell({ kind: 'started' }),
  failed: (exitCode, text) => tell({ kind: 'failed', exitCode, text }),
};

/** `cman_tool join`, which has started this process and reads a pipe: its descriptor, as CMAN_PIPE has it. */
function reportToCmanTool(descriptor: number): StartReport {
  const say = (text: string): void => {
    try {
      writeSync(descriptor, `${text}\0`);
      closeSync(descriptor);
    } catch {
      // It has not waited.
    }
  };
  return {
    started: () => say(`SUCCESS: ${process.pid}`),
    failed: async (_exitCode, text) => say(text.slice(0, CMAN_TOOL_READS)),
  };
}

/** Characters, in bytes at most, that cman_tool takes at once. */
const CMAN_TOOL_READS = 250;

function tell(message: StartMessage): Promise<void> {
  return new Promise((resolve) => {
    if (!process.connected) {
      resolve();
      return;
    }
    process.send!(message, () => {
      if (process.connected) process.disconnect();
      resolve();
    });
  });
}
