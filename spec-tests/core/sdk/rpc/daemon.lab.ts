import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { generateC } from '../../../../core/cli/proto-c.js';
import { execFileSync } from '../../../support/commands.js';
import { Lines } from '../../cli/lines.js';
import { CHORALE, TestCluster, start, type Running, type TestDaemon } from '../../cli/processes.js';
import { SerialClient } from './serial.proto.js';
import { TallyClient } from './tally.proto.js';

const ROOT = resolve(import.meta.dirname, '../../../..');

describe('a plugin with a generated service, on a daemon', function () {
  this.timeout(120_000);
  let cluster: TestCluster;
  let daemon: TestDaemon;
  let path: string;
  const children: Running[] = [];

  before(async () => {
    cluster = await TestCluster.make({
      services: ['tally', 'serial'].map((name) => join(ROOT, `dist/spec-tests/core/sdk/rpc/${name}.js`)),
    });
    const { directory } = cluster;
    path = join(cluster.runDirectory, 'choraled-n1.sock');
    const { header, source } = generateC(readFileSync(join(import.meta.dirname, 'tally.proto'), 'utf8'), 't', 'tally');
    writeFileSync(join(directory, 'tally.h'), header);
    writeFileSync(join(directory, 'tally.c'), source);
    const flags = ['-g', '-Wall', '-Wextra', '-Werror', '-fsanitize=address'];
    const make = ['-s', '-C', join(ROOT, 'native/ais/rpc'), 'install', `PREFIX=${directory}`];
    execFileSync('make', [...make, `CFLAGS=${flags.join(' ')}`], { stdio: 'inherit' });
    const files = ['-I.', '-Iinclude', join(import.meta.dirname, 'program.c'), 'tally.c', '-o', 'program'];
    const libraries = ['-Llib', '-lchorale-rpc', '-lqb', '-pthread'];
    execFileSync('cc', [...flags, '-pedantic', ...files, ...libraries], { cwd: directory, stdio: 'inherit' });
  });

  after(async () => {
    for (const child of children) child.kill('SIGKILL');
    await cluster.close();
  });

  function program(...args: string[]) {
    const child = spawn(join(cluster.directory, 'program'), args, { env: { CHORALE_SOCKET: path } });
    children.push(child);
    child.stderr.pipe(process.stderr);
    const lines = new Lines(child.stdout);
    const ask = async (command: string): Promise<string> => {
      const seen = lines.all.length;
      child.stdin.write(`${command}\n`);
      return (await lines.find(new RegExp(`^${command.split(' ')[0]!} `), seen)).trim();
    };
    return { child, lines, ask };
  }

  it('serves clients in C and TypeScript, which wait for it and outlast it', async () => {
    expect(await program('50').lines.find(/^connect/)).to.match(/UNAVAILABLE service tally was not reached/);
    const { child, lines, ask } = program();
    const connecting = TallyClient.connect({ path, timeoutMs: Infinity });
    daemon = cluster.start(1);
    await lines.find(/^connect OK/);
    using client = await connecting;
    expect(await ask('watch a')).to.equal('watch OK 0');
    expect(await ask('add a')).to.equal('add OK 1');
    expect(await client.add({ keyName: 'a' })).to.include({ count: 2 });
    await lines.find(/^event OK 2/);
    expect(await ask('add')).to.equal('add ERR_INVALID_PARAM 0 tally.Add: a key needs a name');
    expect(await ask('add invalid')).to.match(/^add ERR_INVALID_PARAM .* not UTF-8/);
    expect(await ask('fill 3000000')).to.equal('fill OK 3000000');

    const hasty = program('1000');
    expect(await hasty.ask('close')).to.match(/^close OUTCOME_UNKNOWN 0 tally.Close may have taken effect/);
    const unanswered = ask('close');
    // The program has sent its call long before this one has timed out.
    await hasty.ask('close');
    await daemon.kill();
    expect(await unanswered).to.match(/^close OUTCOME_UNKNOWN .* was lost/);
    await lines.find(/^disconnected/);
    expect(await hasty.ask('add a')).to.match(/^add UNAVAILABLE 0 tally.Add had no effect/);

    const seen = lines.all.length;
    daemon = cluster.start(1);
    await lines.find(/^event OK/, seen);
    expect(lines.all[seen]).to.equal('reconnected');
    expect(await client.add({ keyName: 'a' })).to.include({ count: 3 });
    await lines.find(/^event OK 3/, seen);
    for (const one of [child, hasty.child]) {
      one.stdin.end();
      expect(await once(one, 'close')).to.deep.equal([0, null]);
    }
  });

  it('serves "chorale service call"', async () => {
    const call = (...args: string[]) => cluster.command(1, 'service', 'call', 'tally', ...args);
    const watcher = start(CHORALE, ['-s', path, 'service', 'call', 'tally', 'watch', '{"key_name":"b"}']);
    children.push(watcher);
    const events = new Lines(watcher.stdout);
    await events.find(/^{"keyName":"b","count":0}$/);
    expect(await call('Add', '{"keyName":"b"}', '--json')).to.include({
      code: 0,
      stdout: '{"result":{"keyName":"b","count":1}}\n',
    });
    await events.find(/"count":1/);
    const misspelled = await call('add', '{"key":"b"}');
    expect(misspelled.code).to.equal(2);
    expect(misspelled.stderr).to.contain('with the fields keyName');
    expect(await call('close', '--timeout', '1')).to.include({ code: 6 });
  });

  it('serves the client of a SessionEngine, and "chorale service call"', async () => {
    await using client = await SerialClient.connect({ path });
    expect(await client.next()).to.deep.equal({ number: 1 });
    for (const rpc of ['next', 'last']) {
      const result = await cluster.command(1, 'service', 'call', 'serial', rpc, '--json');
      expect(result, result.stderr).to.include({ code: 0, stdout: '{"result":{"number":2}}\n' });
    }
  });
});
