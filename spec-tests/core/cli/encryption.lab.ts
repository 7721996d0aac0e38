import { createSocket } from 'node:dgram';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Overview } from '../../../core/client/protocol/overview.js';
import { TestCluster } from './processes.js';

const keyOf = (letter: string): string => letter.repeat(128);

describe('encrypted daemons on knet', function () {
  this.timeout(120_000);
  let cluster: TestCluster;
  afterEach(() => cluster.close());

  function configure(id: number, letter: string, ...more: string[]): void {
    cluster.configure(id, ['secauth: on', `key: ${keyOf(letter)}`, ...(more.length > 0 ? more : ['token: 3000'])]);
    const text = readFileSync(cluster.configFile(id), 'utf8')
      .replace('transport: udpu', 'transport: knet')
      .replace('system {', `system {\nflight_recorder: ${join(cluster.directory, `flight-${id}`)}`);
    writeFileSync(cluster.configFile(id), text);
  }

  const status = async (id: number): Promise<Overview & { warnings: string[] }> =>
    JSON.parse((await cluster.command(id, 'status', '--json')).stdout) as Overview & { warnings: string[] };

  it('report a wrong key and an unknown sender, take a missed key alone, withdraw a rotation, and leak no key', async () => {
    cluster = await TestCluster.make({ nodes: 2 });
    configure(1, 'a');
    configure(2, 'b');
    const [one, two] = [cluster.start(1), cluster.start(2)];
    await one.log.find(/Unable to decrypt packet from 127\.0\.0\.2/);
    await one.synchronized();
    const port = Number(/mcastport: (\d+)/.exec(readFileSync(cluster.configFile(1), 'utf8'))![1]);
    const foreign = createSocket('udp4').bind(0, '127.0.0.3');
    foreign.send(Buffer.alloc(100), port, '127.0.0.1', () => foreign.close());
    await one.log.find(/Packet rejected from 127\.0\.0\.3/);
    const { warnings, totals, rejected } = await status(1);
    expect(warnings.join()).to.contain('packets of node 2 (n2) cannot be decrypted');
    expect(rejected).to.deep.include({ unlistedPackets: 1, unlisted: [{ address: '127.0.0.3', persistent: false }] });
    expect(Math.min(totals.dropped, totals.bytesSent)).to.be.above(0);

    configure(1, 'b', 'token: 4000');
    await one.log.find(/complete, now aes256\/sha256/);
    await one.isWith(cluster, [1, 2]);
    const joined = await status(1);
    expect([joined.tokenTimeoutMs, joined.totals.bytesReceived > 0]).to.deep.equal([3000, true]);

    const cmap = async (key: string): Promise<string> =>
      (await cluster.command(1, 'cmap', 'get', '--quiet', key)).stdout;
    expect(await cmap('runtime.config.totem.interface.0.mcastport')).to.equal(`${port}\n`);
    configure(1, '');
    await cluster.command(1, 'cfg', 'reload');
    expect(await cmap('config.reload_error_message')).to.contain('the configuration is unchanged');

    for (const [letter, line] of [
      ['c', /loaded key/],
      ['b', /complete, now/],
    ] as const) {
      const from = one.log.all.length;
      configure(1, letter);
      one.child.kill('SIGHUP');
      await one.log.find(line, from);
      await one.log.find(/configuration reloaded/, from);
    }
    expect(await cmap('config.reload_error_message')).to.equal('');
    const from = [one.log.all.length, two.log.all.length];
    for (const id of [1, 2]) configure(id, 'd');
    await cluster.command(1, 'cfg', 'reload');
    await Promise.all([one, two].map(({ log }, i) => log.find(/complete, now/, from[i])));
    expect((await status(1)).lastChange!.count).to.equal(joined.lastChange!.count);

    // The recording must hold a token that was sent twice.
    const before = one.log.all.length;
    two.child.kill('SIGSTOP');
    await one.log.find(/Token has not been received/, before).finally(() => two.child.kill('SIGCONT'));
    one.child.kill('SIGUSR2');
    await one.log.find(/State of service cmap.*totem\.key/);
    one.child.kill('SIGTERM');
    await one.ended();
    const recording = join(cluster.directory, 'flight-1');
    for (const text of [one.log.text, readFileSync(recording, 'latin1')]) {
      for (const letter of 'abcd') expect(text.includes(keyOf(letter)), `key ${letter}`).to.equal(false);
    }
    const replayed = await cluster.command(1, 'replay', '--verify', recording);
    expect(replayed.code, replayed.stderr).to.equal(0);
  });
});
