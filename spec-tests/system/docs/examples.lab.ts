import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';

/** The pages whose example needs no daemon. One may import a file of an earlier page. */
const PAGES = [
  'concepts/quorum.md',
  'reference/client/embedded.md',
  'reference/libraries/flight-recorder.md',
  'reference/libraries/ipc.md',
  'reference/libraries/totem.md',
  'reference/plugins/low-level-engine.md',
  'reference/plugins/integration.md',
  'reference/plugins/replicated-engine.md',
  'reference/plugins/durable-engine.md',
  'reference/plugins/session-engine.md',
  'reference/simulator.md',
];
/** A file of a page, and the output that follows it if it is the program. A block with a path is only an excerpt. */
const FILE = /```js\n(\/\/ ([^\s/]+)\n[^]*?)```\n(?:\n```text\n([^]*?)```)?/g;

describe('the examples of the manual', () => {
  let directory: string;
  // Inside the checkout, where `chorale` is found.
  before(() => void (directory = mkdtempSync(join(import.meta.dirname, '.examples-'))));
  after(() => rmSync(directory, { recursive: true }));

  for (const page of PAGES) {
    it(`print what docs/${page} shows`, async () => {
      const files = [...readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8').matchAll(FILE)];
      for (const [, code, name] of files) writeFileSync(join(directory, name!), code!);
      const programs = files.filter(([, , , output]) => output !== undefined);
      expect(programs).to.have.length.above(0);
      const options = { cwd: directory, env: { ...process.env, NO_COLOR: '1' } };
      for (const [, , program, output] of programs)
        expect((await promisify(execFile)(process.execPath, [program!], options)).stdout).to.equal(output);
    });
  }
});
