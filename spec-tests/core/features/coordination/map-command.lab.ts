import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { CommandError } from '../../../../core/client/command/context.js';
import { Lines } from '../../cli/lines.js';
import { CHORALE, TestCluster, run, start } from '../../cli/processes.js';
import { testProgram } from '../../cli/program.js';

describe('cli: map', () => {
  let cluster: TestCluster;
  before(async () => {
    cluster = await TestCluster.make();
    await cluster.formed();
  });
  after(() => cluster.close());

  /** The output of a command, or its exit code and error. */
  const chorale = async (...args: string[]): Promise<string> => {
    const { run: command, out } = testProgram();
    try {
      await command('--socket', join(cluster.runDirectory, 'choraled-n1.sock'), ...args);
      return out.join('\n');
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      return `${error.exitCode}: ${error.message}`;
    }
  };

  it('sets, gets, lists and deletes keys of each type', async () => {
    const { revision } = JSON.parse(await chorale('map', 'set', 'a/text', 'two\nlines', '--json')) as {
      revision: number;
    };
    await chorale('map', 'set', 'a/json', '{ "n": 1 }', '--type', 'json');
    await run(CHORALE, ['-i', 'n1', 'map', 'set', 'a/bytes', '-', '--type', 'bytes'], cluster.env, '\0');
    expect(await chorale('map', 'get', 'a/text')).to.equal('two\nlines\n');
    expect(JSON.parse(await chorale('map', 'get', 'a/text', '--json'))).to.deep.equal({
      key: 'a/text',
      value: 'two\nlines',
      revision,
    });
    expect(await chorale('map', 'list', 'a/')).to.equal('a/bytes = AA==\na/json = {"n":1}\na/text = "two\\nlines"');
    expect(await chorale('list', 'map')).to.match(/^a\/text +9 +\d+/m);
    expect(await chorale('map', 'delete', 'a/text', '--if-revision', '0')).to.match(/^1: "a\/text" has revision/);
    expect(await chorale('map', 'delete', 'a/text', '--if-revision', `${revision}`)).to.equal('a/text is deleted');
    expect(await chorale('map', 'get', 'a/text')).to.match(/^1: no such key: a\/text/);
    expect(await chorale('map', 'set', 'a/json', '{', '--type', 'json')).to.match(/^2: the value is not valid JSON/);
    expect(await chorale('--socket', join(cluster.runDirectory, 'none.sock'), 'map', 'list')).to.match(
      /^3: no daemon listens/,
    );
  });

  it('runs the first example of docs/reference/client/map.md', async () => {
    const page = readFileSync(new URL('../../../../docs/reference/client/map.md', import.meta.url), 'utf8');
    const example = /```js\n(.*?)```/s.exec(page)![1]!.replace('connect()', "connect({ instance: 'n1' })");
    const options = {
      cwd: new URL('../../../../', import.meta.url),
      env: { ...process.env, ...cluster.env },
      timeout: 120_000,
    };
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', example], options);
    expect(stdout).to.equal('red\n');
    expect(await chorale('map', 'get', 'visits')).to.equal('1');
  });

  it('watches a key through a kill of the daemon, whoever changes it', async () => {
    await chorale('cmap', 'set', 'cluster.color', 'str', 'red');
    const watch = start(CHORALE, ['-i', 'n1', 'map', 'watch', 'cluster.color', '-n', '3'], cluster.env);
    const closed = once(watch, 'close');
    const lines = new Lines(watch.stdout);
    await lines.find(/= red/);
    await cluster.daemons[0]!.kill();
    await cluster.start(1).synchronized();
    await chorale('map', 'set', 'cluster.color', 'blue', '--ttl', '0.05');
    expect(await closed).to.deep.equal([0, null]);
    const changes = lines.all.map((line) => line.replace(/^\d+ cluster.color /, ''));
    expect(changes).to.deep.equal(['= red', '= blue', 'does not exist']);
  });
});

describe('cli: map, with "cluster_map: no"', () => {
  it("is separate from cmap's keys, which are local", async () => {
    const cluster = await TestCluster.make();
    const file = cluster.configFile(1);
    writeFileSync(file, readFileSync(file, 'utf8').replace('system {', 'system {\ncluster_map: no'));
    try {
      await cluster.formed();
      await cluster.command(1, 'map', 'set', 'cluster.color', 'red');
      await cluster.command(1, 'cmap', 'set', 'cluster.size', 'u8', '1');
      expect((await cluster.command(1, 'map', 'list')).stdout).to.equal('cluster.color = red\n');
      expect((await cluster.command(1, 'cmap', 'list', 'cluster.')).stdout).to.equal('cluster.size (u8) = 1\n');
    } finally {
      await cluster.close();
    }
  });
});
