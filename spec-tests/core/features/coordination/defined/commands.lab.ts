import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../../../../core/platform/free-port.js';
import { CHORALE, TestCluster, run, type TestDaemon } from '../../../cli/processes.js';
import { SATELLITE, configureSatellite, socketIn, startSatellite } from '../satellite-daemon.js';
import { eventually } from '../../../../support/wait.js';

const BUILT = new URL('../../../../../dist/spec-tests/core/features/coordination/defined/seats.js', import.meta.url)
  .pathname;

describe('chorale service call, keys and timers', () => {
  let cluster: TestCluster;
  let daemon: TestDaemon;
  let port: number;
  const service = (...args: string[]) => cluster.command(1, 'service', ...args);
  const output = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await service(...args);
    expect(code, stderr).to.equal(0);
    return stdout;
  };

  before(async () => {
    cluster = await TestCluster.make({ quorum: ['provider: corosync_votequorum'] });
    appendFileSync(cluster.configFile(1), `service {\nname: ${BUILT}\nhall: north\n}\n`);
    port = await freePort(['127.0.0.1']);
    appendFileSync(cluster.configFile(1), `system {\nhttp: 127.0.0.1:${port}\n}\n`);
    await configureSatellite(cluster, [1]);
    daemon = (await cluster.formed())[0]!;
  });
  after(() => cluster.close());

  it('prints results, keys and timers as text and as JSON', async () => {
    expect(await output('keys', 'seats', '--json')).to.equal('[]\n');
    expect(await output('call', 'seats', 'hold', '"A7"')).to.equal('{\n  "seat": "A7"\n}\n');
    await daemon.log.find(/seats.hold on node 1: held A7/);
    expect(await output('call', 'seats', 'fill', '"k"', '600', '2')).to.equal('');
    expect(await output('call', 'seats', 'get', '"k0000"', '--json')).to.equal(
      '{"result":"AAA=","encoding":"base64"}\n',
    );
    expect(await output('call', 'seats', 'settings', '--json')).to.equal('{"result":{"hall":"north"}}\n');
    expect(await service('keys', 'seats', '-n', '2')).to.include({
      stdout: 'A7 = {"held":true}\nk0000 = AAA=\n',
      stderr: 'There are more keys: continue with --after k0000\n',
    });
    const keys = JSON.parse(
      await output('keys', 'seats', 'k', '--after', 'k0009', '--no-values', '--json'),
    ) as object[];
    expect([keys.length, keys.at(-1)]).to.deep.equal([590, { key: 'k0599' }]);
    await output('call', 'seats', 'spoil');
    await daemon.log.find(/A timer of seats.fail has failed/);
    expect(await output('timers', 'seats')).to.match(
      /^A7 {2}release\("A7"\) {2}in [45]\d\d\.\d s\nspoilt {2}fail\(\) {2}failed {2}attempt 1: SyntaxError.*\n$/,
    );
    const [timer] = JSON.parse(await output('timers', 'seats', 'A', '--json')) as [{ remainingMs: number }];
    expect(timer).to.deep.include({ key: 'A7', handler: 'release', args: ['A7'], state: 'pending', attempts: 0 });
    expect(timer.remainingMs).to.be.within(400_000, 600_000);
    expect(await output('timers', 'seats', '--state', 'failed,due', '-n', '1')).to.match(/^spoilt .* age \d+ \w+\n$/);
    expect(await output('retry', 'seats', '--state', 'pending,failed')).to.include('1 timer started again');
    expect((await service('drop', 'seats', '--prefix', 'sp')).stderr).to.match(/1 of the timers .* never run.*--force/);
    expect(await output('drop', 'seats', '--prefix', 'sp', '--force')).to.include('1 timer removed');
  });

  it('explains each mistake, with its exit code', async () => {
    const mistakes: [string[], number, RegExp][] = [
      [['call', 'seats', 'hold', 'A7'], 2, /argument 1 is not valid JSON.* '"A7"'/],
      [['call', 'seats', 'hold', '7'], 2, /argument 1 of seats.hold is invalid: no string/],
      [
        ['call', 'seats', 'hold', '"A7"'],
        1,
        /seats.hold has thrown RangeError: the seat is taken .*"seat":"A7".* at \S+:\d+:\d+$/m,
      ],
      [['call', 'seats', 'hold', '"A7"', '--json'], 1, /^{"error":{"exitCode":1,"code":"TAKEN"/],
      [['call', 'seats', 'release'], 1, /no operation "release"; its operations are hold, fill/],
      [['call', 'none', 'hold'], 1, /does not serve "none"/],
      [['call', 'cpg', 'hold'], 2, /not one that defineService has created/],
      [['keys', 'coordination'], 2, /not one that defineService has created/],
      [['keys', 'seats', '--socket', join(cluster.directory, 'none.sock')], 3, /no daemon listens/],
    ];
    for (const [args, exitCode, text] of mistakes) {
      const { code, stdout, stderr } = await service(...args);
      expect(stderr).to.match(text);
      expect([code, stdout], args.join(' ')).to.deep.equal([exitCode, '']);
    }
  });

  it('reads an argument from standard input, and exits with 6 if the outcome is unknown', async () => {
    const get = ['-i', 'n1', 'service', 'call', 'seats', 'get', '-', '--json'];
    expect((await run(CHORALE, get, cluster.env, '"A7"')).stdout).to.equal('{"result":{"held":true}}\n');
    const { code, stderr } = await service('call', 'seats', 'block', '6000', '--timeout', '4', '--json');
    expect(stderr).to.include('OUTCOME_UNKNOWN');
    expect(code).to.equal(6);
  });

  it('exports the counts of the operations', async () => {
    const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    const labels = '{service="seats",kind="change",operation="hold"}';
    expect(text).to.include(`chorale_seats_operation_calls_total${labels} 4\n`);
    expect(text).to.include(`chorale_seats_operation_errors_total${labels} 3\n`);
  });

  it('logs the last lines of a thread that ends, and its console', async () => {
    expect((await service('call', 'seats', 'exit')).stderr).to.include('process.exit(1)');
    await daemon.log.find(/seats.exit on node 1: about to exit/);
    await daemon.log.find(/seats.exit on node 1: on the console/);
  });

  it('works through a satellite', async () => {
    await startSatellite(cluster);
    const there = (...args: string[]) => run(CHORALE, ['--socket', socketIn(cluster, SATELLITE), 'service', ...args]);
    await eventually('the service', async () => (await there('keys', 'seats', 'A')).stdout === 'A7 = {"held":true}\n');
    expect(JSON.parse((await there('call', 'seats', 'changer')).stdout)).to.deep.equal([SATELLITE, process.getuid!()]);
    expect((await there('timers', 'seats')).stdout).to.include('release("A7")');
    expect((await there('call', 'none', 'hold')).stderr).to.include('does not serve "none"');
  });
});
