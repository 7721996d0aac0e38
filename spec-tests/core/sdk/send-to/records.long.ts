import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { Lines } from '../../cli/lines.js';
import { CHORALE, run, type Running } from '../../cli/processes.js';
import { ManagedDaemons } from '../../features/coordination/deployment/managed-daemons.js';
import {
  SATELLITE,
  configureSatellite,
  socketIn,
  startSatellite,
} from '../../features/coordination/satellite-daemon.js';
import { execFileSync } from '../../../support/commands.js';
import { eventually } from '../../../support/wait.js';

const ROOT = resolve(import.meta.dirname, '../../../..');
const NODES = [1, 2, 3];
const source = (name: string): string => join(ROOT, 'examples/records', name);

describe('the records example on three daemons and a satellite', function () {
  this.timeout(600_000);
  let rig: ManagedDaemons;
  const children: Running[] = [];

  before(async () => {
    rig = await ManagedDaemons.make(3);
    const { directory } = rig.cluster;
    await configureSatellite(rig.cluster, NODES);
    execFileSync('make', ['-s', '-C', join(ROOT, 'native/ais/rpc'), 'install', `PREFIX=${directory}`]);
    expect(await run(CHORALE, ['proto', '--c', join(directory, 'records'), source('records.proto')])).to.include({
      code: 0,
    });
    const files = ['-I.', '-Iinclude', source('add.c'), 'records.c', '-o', 'add'];
    execFileSync('cc', ['-Wall', '-Werror', ...files, '-Llib', '-lchorale-rpc', '-lqb', '-pthread'], {
      cwd: directory,
    });
  });

  after(async () => {
    for (const child of children) child.kill('SIGKILL');
    await rig.close();
  });

  /** The program gets the next key as soon as it has printed a result. */
  function load(language: 'C' | 'TypeScript', node: number, keys: readonly string[]) {
    const options = { env: { ...process.env, CHORALE_SOCKET: socketIn(rig.cluster, node) } };
    const child =
      language === 'C'
        ? spawn(join(rig.cluster.directory, 'add'), options)
        : spawn(process.execPath, [join(ROOT, 'dist/examples/records/add.js')], options);
    children.push(child);
    child.stderr.pipe(process.stderr);
    const { all: results } = new Lines(child.stdout);
    const closed = once(child, 'close');
    const next = (): void => void child.stdin.write(`${keys[results.length % keys.length]!}\n`);
    child.stdout.on('data', next);
    next();
    const end = async (): Promise<void> => {
      child.stdout.off('data', next);
      child.stdin.end();
      expect(await closed).to.deep.equal([0, null]);
    };
    return { node, results, end };
  }

  it('loses and repeats no update through an upgrade, the death of a node and a rollback', async () => {
    const { cluster } = rig;
    const daemons = await cluster.formed();
    await startSatellite(cluster);
    await rig.run(1, 'service', 'deploy', source('engine.ts'));
    // The record "own" stays on node 1, which is the satellite's parent and is killed. The others move all the time.
    const loads = [
      load('C', 1, ['own']),
      load('TypeScript', 2, ['a', 'b']),
      load('C', 3, ['a', 'b', 'c']),
      load('TypeScript', SATELLITE, ['a', 'c']),
      load('C', SATELLITE, ['b', 'c']),
    ];
    const progress = async (absent?: number): Promise<void> => {
      for (const { results, node } of loads.filter((one) => one.node !== absent)) {
        const goal = results.length + 200;
        await eventually(`updates on node ${node}`, () => results.length >= goal, 120_000);
      }
    };
    await progress();
    await rig.run(2, 'service', 'deploy', source('version-2.ts'));
    await progress();
    await daemons[0]!.kill();
    await progress(1);
    await rig.run(3, 'service', 'rollback', 'records');
    await progress(1);
    await cluster.start(1).isWith(cluster, NODES);
    await progress();
    await Promise.all(loads.map(({ end }) => end()));

    const call = (...args: string[]) =>
      run(CHORALE, ['-s', socketIn(cluster, SATELLITE), 'service', 'call', 'records', ...args]);
    for (const key of ['own', 'a', 'b', 'c']) {
      const value = loads.flatMap(({ results }) => results).filter((line) => line.startsWith(`${key} `)).length;
      const { stdout, stderr } = await call('add', JSON.stringify({ key }), '--json');
      expect(stdout, `record ${key}: ${stderr}`).to.equal(`${JSON.stringify({ result: { value } })}\n`);
    }
    for (const forNodes of ['claim', 'send']) expect(await call(forNodes, '{}')).to.include({ code: 2 });
  });
});
