import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { mayBeOwn } from '../../../core/host/loading/stray-errors.js';

const OWN = new URL('../../../core/node.js', import.meta.url);
const AUTHOR = 'file:///etc/corosync/quota.js';
const NODE = 'node:internal/timers';

describe('an uncaught error beside a defined service', () => {
  it("still ends the node if it may have interrupted the node's own code", () => {
    const rows: [files: string[], asException: boolean, asRejection: boolean][] = [
      [[NODE], false, false],
      [[AUTHOR, NODE], false, false],
      [[AUTHOR, OWN.href], true, false],
      [Array<string>(10).fill(AUTHOR), true, false],
      [[NODE, OWN.href], true, true],
      [[fileURLToPath(OWN)], true, true],
    ];
    for (const [files, ...expected] of rows) {
      const stack = `Error: no${files.map((file) => `\n    at work (${file}:1:1)`).join('')}`;
      expect([mayBeOwn(stack, false), mayBeOwn(stack, true)], stack).to.deep.equal(expected);
    }
  });
});
