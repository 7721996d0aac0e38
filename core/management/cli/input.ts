import type { StandardInput } from '../../command/command-io.js';

const MAX_LINE = 1024;

/** Reads up to the first line break, or the end of the input. */
export async function readLine(stdin: StandardInput): Promise<string> {
  let text = '';
  for await (const chunk of stdin) {
    text += Buffer.from(chunk).toString();
    if (text.includes('\n') || text.length > MAX_LINE) break;
  }
  return text;
}
