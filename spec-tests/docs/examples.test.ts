// @slow
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';

/** The pages whose example needs no daemon. */
const PAGES = [
  'concepts/guarantees.md',
  'programming/embedded.md',
  'programming/flight-recorder.md',
  'programming/ipc.md',
  'programming/low-level-engine.md',
  'programming/plugin-configuration.md',
  'programming/replicated-engine.md',
  'programming/durable-engine.md',
  'programming/session-engine.md',
  'programming/simulated-configuration.md',
  'programming/testing-services.md',
];
/** A file of a page, and the output that follows it if it is the program. */
const FILE = /```js\n(\/\/ (\S+)\n[^]*?)```\n(?:\n```text\n([^]*?)```)?/g;

describe('the examples of the manual', () => {
  let directory: string;
  // Inside the checkout, where `chorale` is found.
  before(() => void (directory = mkdtempSync(join(import.meta.dirname, '.examples-'))));
  after(() => rmSync(directory, { recursive: true }));

  for (const page of PAGES) {
    it(`print what docs/${page} shows`, async () => {
      const files = [...readFileSync(new URL(`../../docs/${page}`, import.meta.url), 'utf8').matchAll(FILE)];
      for (const [, code, name] of files) writeFileSync(join(directory, name!), code!);
      const [, , program, output] = files.at(-1)!;
      const options = { cwd: directory, env: { ...process.env, NO_COLOR: '1' } };
      expect((await promisify(execFile)(process.execPath, [program!], options)).stdout).to.equal(output);
    });
  }
});
