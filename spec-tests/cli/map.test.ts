import { once } from 'node:events';
import { join } from 'node:path';
import { expect } from 'chai';
import { CommandError } from '../../core/cli/commands/context.js';
import { Lines } from './lines.js';
import { CHORALE, TestCluster, run, start } from './processes.js';
import { testProgram } from './program.js';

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
