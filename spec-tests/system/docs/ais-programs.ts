import { readFileSync } from 'node:fs';

export const AIS_SERVICES = ['clm', 'ckpt', 'evt', 'lck', 'msg', 'tmr'];

/** A program that names its file, and the next block, which is its output. */
const EXAMPLE = /^```js\n\/\/ (\w+\.mjs)\n([^]*?)^```\n[^]*?^```text\n([^]*?)^```/gm;

export interface PageProgram {
  readonly file: string;
  readonly code: string;
  readonly output: string;
}

/** The programs of a page in docs/reference/ais. */
export function programsOnPage(page: string): PageProgram[] {
  const text = readFileSync(new URL(`../../../docs/reference/ais/${page}.md`, import.meta.url), 'utf8');
  return [...text.matchAll(EXAMPLE)].map(([, file, code, output]) => ({ file: file!, code: code!, output: output! }));
}
