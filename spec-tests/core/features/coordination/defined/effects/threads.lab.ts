import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { startNode } from 'chorale';
import { eventually } from '../../../../../support/wait.js';

describe('effects on an embedded node', () => {
  let directory: string;
  before(() => void (directory = mkdtempSync(join(tmpdir(), 'effects-'))));
  after(() => rmSync(directory, { recursive: true }));

  it('get their settings, outlast the exit of another one, and end at their timeout', async function () {
    this.timeout(120_000);
    const lines: string[] = [];
    await using cluster = await startNode({
      services: [
        new URL(
          '../../../../../../dist/spec-tests/core/features/coordination/defined/effects/reckless.js',
          import.meta.url,
        ),
      ],
      settings: { reckless: { greeting: 'hello', api_key: 'hunter2hunter2' } },
      log: (line) => lines.push(line),
    });
    await cluster.call('reckless', 'start', ['healthy', 'exit', 'stray']);
    const outcomes = () => cluster.call('reckless', 'outcomes') as Promise<string[]>;
    await eventually('the outcomes', async () => (await outcomes()).length === 3, 60_000);
    expect((await outcomes()).join()).to.match(/^an effect of service reckless has called process.exit.*,hello,hello$/);
    expect(lines.join()).to.include('*** is not valid').and.not.include('hunter2');
    expect(lines.filter((line) => line.includes('healthy begins'))).to.have.length(1);
    const file = join(directory, 'steps');
    await cluster.call('reckless', 'hang', [file]);
    await eventually('the timeout', async () => /TimeoutError/.test((await outcomes()).join()), 60_000);
    writeFileSync(file, '');
    await sleep(200);
    expect(readFileSync(file, 'utf8'), 'the work after "failed"').to.equal('');
  });
});
