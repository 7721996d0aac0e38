import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { jsonCodec } from 'chorale/sdk';
import { SessionClient, change } from 'chorale/sdk/sessions';
import { startNode } from '../../daemon/embedded/built-client.js';

const ADD = change(8, jsonCodec<number>(), jsonCodec<number>());

const pluginOf = (version: number): string => `import { definePlugin, jsonCodec } from 'chorale/sdk';
import { SessionEngine, change } from 'chorale/sdk/sessions';
const [service, json] = [{ id: 58, name: 'sum' }, jsonCodec()];
function part(host) {
  host.serveChange(change(8, json, json), (amount) => (host.state.sum += amount * ${version}));
  return {
    id: 1,
    stage: () => ({ sum: 0 }),
    snapshot: (state) => [json.encode(state)],
    load: (stage, record) => void Object.assign(stage, json.decode(record)),
  };
}
const create = (context) => new SessionEngine(context, service, [part]);
export default definePlugin({ name: 'sum', version: '${version}', sdk: 1, service, create });`;

describe('a node that stops gracefully', () => {
  let stateDir: string;
  before(() => (stateDir = mkdtempSync(join(tmpdir(), 'chorale-stop-'))));
  after(() => rmSync(stateDir, { recursive: true }));

  it('keeps new code from replaying the very last change', async () => {
    /** Runs the node with that version for one change, and returns the sum. */
    const add = async (version: number): Promise<number> => {
      const file = join(stateDir, 'sum.mjs');
      writeFileSync(file, pluginOf(version));
      const cluster = await startNode({ stateDir, services: [file], log: () => undefined });
      try {
        const client = new SessionClient('sum', cluster.node);
        await client.open();
        return await client.call(ADD, 1).finally(() => client.close());
      } finally {
        await cluster.close();
      }
    };
    // Version 2 adds twice the amount, so its replay of the first change would give 4.
    expect([await add(1), await add(2)]).to.deep.equal([1, 3]);
  });
});
