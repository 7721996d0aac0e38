import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { execFileSync } from '../support/commands.js';
import { programFile } from '../support/program-file.js';

const NEW_SPACE = fileURLToPath(new URL('new-space.ts', import.meta.url));
const MIB = 1024 * 1024;

interface Sizes {
  readonly started: number;
  readonly afterThread: number;
}

describe("V8's memory for a daemon's new objects", function () {
  this.timeout(20_000);

  const sizes = (...options: readonly string[]): Sizes => {
    const node = [...options, ...programFile(NEW_SPACE)];
    const env = { ...process.env, NODE_OPTIONS: '' };
    return JSON.parse(execFileSync(process.execPath, node, { encoding: 'utf8', env })) as Sizes;
  };

  it('grows to 4 MiB while a daemon starts, and doubles at most once while a busy daemon starts a thread', () => {
    const { started, afterThread } = sizes();
    expect(started).to.equal(4 * MIB);
    expect(afterThread).to.be.oneOf([4 * MIB, 8 * MIB]);
  });

  it('stays below that where less is asked for', () => {
    expect(sizes('--max-semi-space-size=1').started).to.be.lessThan(4 * MIB);
  });
});
