import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { execFileSync } from '../support/commands.js';
import { programFile } from '../support/program-file.js';

const NEW_SPACE = fileURLToPath(new URL('new-space.ts', import.meta.url));

describe("V8's memory for a daemon's new objects", function () {
  this.timeout(20_000);

  const bytes = (...options: readonly string[]): number => {
    const node = [...options, ...programFile(NEW_SPACE)];
    const env = { ...process.env, NODE_OPTIONS: '' };
    return (JSON.parse(execFileSync(process.execPath, node, { encoding: 'utf8', env })) as { bytes: number }).bytes;
  };

  it('grows to 4 MiB, and no further while a daemon starts or after it has started a thread', () => {
    expect(bytes()).to.equal(4 * 1024 * 1024);
  });

  it('stays below that where less is asked for', () => {
    expect(bytes('--max-semi-space-size=1')).to.be.lessThan(4 * 1024 * 1024);
  });
});
