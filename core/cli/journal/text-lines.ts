import { createReadStream } from 'node:fs';

/** Longer than any log line. Reading stops at a line that exceeds it. */
const MAX_LINE_LENGTH = 1024 * 1024;
/** The number of characters used to detect the file type. */
const SNIFF_LENGTH = 4096;

/** Text streamed from a file of any size, or from a pipe. */
export interface TextSource {
  /** The first characters, enough to detect the file type. */
  readonly begin: string;
  /** All lines; can be iterated once. */
  readonly lines: AsyncIterable<string>;
  /** Needed only if `lines` is not iterated. */
  close(): void;
}

/** Opens a file or a pipe. Rejects with the system's error. */
export async function openText(path: string): Promise<TextSource> {
  const stream = createReadStream(path, { encoding: 'utf8', highWaterMark: 256 * 1024 });
  const chunks = stream[Symbol.asyncIterator]();
  let begin = '';
  while (begin.length < SNIFF_LENGTH && !begin.includes('\n')) {
    const chunk = await chunks.next();
    if (chunk.done) break;
    begin += chunk.value as string;
  }
  begin = begin.replace(/^\uFEFF/, '');
  return { begin, lines: linesOf(begin, chunks), close: () => void stream.destroy() };
}

/** Yields lines without their terminators. */
async function* linesOf(begin: string, chunks: AsyncIterator<unknown>): AsyncGenerator<string> {
  try {
    let rest = begin;
    for (let over = false; !over && rest.length <= MAX_LINE_LENGTH;) {
      const lines = rest.split('\n');
      rest = lines.pop()!;
      for (const text of lines) yield text.replace(/\r$/, '');
      const chunk = await chunks.next();
      over = chunk.done === true;
      if (!over) rest += chunk.value as string;
    }
    if (rest !== '') yield rest;
  } finally {
    await chunks.return?.();
  }
}
