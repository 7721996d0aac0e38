import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

/** Sends a line, and returns the answer. A client that exceeds the time is killed. */
export type LineClient<T> = (line: string, maxSeconds: number) => Promise<T>;

/** Talks to a program that answers each line with a line of JSON. */
export function lineClient<T>(child: ChildProcess, node: number): LineClient<T> {
  const complaints = text(child.stderr!);
  const answers = createInterface({ input: child.stdout! })[Symbol.asyncIterator]();
  // The missing answer reports a client that has ended.
  child.stdin!.on('error', () => undefined);
  return async (line, maxSeconds) => {
    const timer = setTimeout(() => child.kill('SIGKILL'), 1000 * maxSeconds);
    child.stdin!.write(`${line}\n`);
    const answer = await answers.next();
    clearTimeout(timer);
    if (answer.done === true)
      throw new Error(`the client on node ${node} failed: ${(await complaints) || 'it timed out'}`);
    return JSON.parse(answer.value) as T;
  };
}
