import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Plugin } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import { expect } from 'chai';

const ROOT = resolve(import.meta.dirname, '../../../..');

interface Serial {
  readonly default: Plugin;
  openSerial(bindings: unknown): Promise<{ next(): Promise<number> }>;
}

describe('docs/reference/plugins/session-engine.md', () => {
  it('has a plugin whose numbers have no gap and no repetition across a power loss', async () => {
    const page = readFileSync(join(ROOT, 'docs/reference/plugins/session-engine.md'), 'utf8');
    const file = join(ROOT, `.docs-${process.pid}-serial.ts`);
    writeFileSync(file, /```js\n\/\/ serial.mjs\n([^]*?)```/.exec(page)![1]!);
    const serial = (await import(file).finally(() => rmSync(file))) as Serial;
    const cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: () => [serial.default] });
    try {
      cluster.start();
      const client = await cluster.settled(serial.openSerial(cluster.program(1)));
      const numbers = [await cluster.settled(client.next())];
      for (const runMs of [0, 1, 2, 3]) {
        const next = client.next();
        await cluster.run(runMs);
        for (const node of [1, 2, 3]) cluster.crash(node);
        cluster.start();
        numbers.push(await cluster.settled(next));
      }
      expect(numbers).to.deep.equal([1, 2, 3, 4, 5]);
    } finally {
      cluster.close();
    }
  });
});
