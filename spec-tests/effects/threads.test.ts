// @slow
import { expect } from 'chai';
import { startNode } from 'chorale';
import { eventually } from '../support/wait.js';

describe('effects on an embedded node', () => {
  it('get their settings, and lose no attempt when another one ends their thread', async function () {
    this.timeout(120_000);
    const lines: string[] = [];
    await using cluster = await startNode({
      services: [new URL('../../dist/spec-tests/effects/reckless.js', import.meta.url)],
      settings: { reckless: { greeting: 'hello', api_key: 'hunter2hunter2' } },
      log: (line) => lines.push(line),
    });
    await cluster.call('reckless', 'start', ['healthy', 'exit', 'stray']);
    const outcomes = () => cluster.call('reckless', 'outcomes') as Promise<string[]>;
    await eventually('the outcomes', async () => (await outcomes()).length === 3, 60_000);
    expect((await outcomes()).join()).to.match(/^an effect of service reckless has called process.exit.*,hello,hello$/);
    expect(lines.join()).to.include('*** is not valid').and.not.include('hunter2');
  });
});
