import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { jsonCodec } from 'chorale/sdk';
import { SessionClient, change } from 'chorale/sdk/sessions';
import { startNode } from '../../daemon/embedded/built-client.js';
import { eventually } from '../../../support/wait.js';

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

  it('lets new code check its replay of the very last change', async () => {
    const lines: string[] = [];
    const start = (version: number) => {
      const file = join(stateDir, 'sum.mjs');
      writeFileSync(file, pluginOf(version));
      return startNode({ stateDir, services: [file], log: (line) => void lines.push(line) });
    };
    let cluster = await start(1);
    try {
      const client = new SessionClient('sum', cluster.node);
      await client.open();
      await client.call(ADD, 1).finally(() => client.close());
      await cluster.close();
      cluster = await start(2);
      await eventually('the stop', () => lines.some((line) => /sum stops .* gives a different state/.test(line)));
    } finally {
      await cluster.close();
    }
  });
});
