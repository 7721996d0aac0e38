import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { eventually } from '../../support/wait.js';
import { Lab, needsLab, type Daemon } from './lab.js';
import { Pacemaker } from './pacemaker.js';

const CHORALE = fileURLToPath(new URL('../../../dist/core/cli/chorale.js', import.meta.url));

describe('interop: half of a two_node pair', function () {
  this.timeout(240_000);
  needsLab(this);

  let lab: Lab;
  let pacemaker: Pacemaker;
  let first: Daemon;
  let second: Daemon;

  beforeEach(async () => {
    pacemaker = new Pacemaker();
    lab = new Lab({ nodes: 2, transport: 'udpu', quorum: ['two_node: 1'] });
    [first, second] = lab.start('chorale', 'chorale') as [Daemon, Daemon];
    await lab.oneRing();
    await eventually('a write', () => writes(second));
  });
  afterEach(async () => {
    await pacemaker.close();
    await lab.close();
  });

  const chorale = (daemon: Daemon, ...words: string[]): string => daemon.exec(process.execPath, CHORALE, ...words);
  const writes = (daemon: Daemon): boolean =>
    chorale(daemon, 'map', 'set', 'color', 'red', '--timeout', '3').includes('color is set');
  const waits = (daemon: Daemon, cause: RegExp): Promise<string> => daemon.output.find(cause, 0, daemon.name);

  it('goes on when the daemon of the lower id is killed', async () => {
    await first.kill();
    await eventually('the failover', () => writes(second));
  });

  it('goes on after "chorale fence ack", without the fence service', async () => {
    lab.split([1], [2]);
    await waits(second, /waiting for node 1 \(\S+\), which may have gone on alone/);
    await eventually('a write on the lower id', () => writes(first));
    await first.kill();
    expect(writes(second)).to.equal(false);
    const output = chorale(second, 'fence', 'ack', 'n1');
    expect(output).to.include('n1 counts as fenced');
    await eventually('the failover', () => writes(second));
  });

  it('goes on when Pacemaker has recorded a fencing, while Pacemaker itself sees quorum throughout', async () => {
    pacemaker.start(1, 2);
    await pacemaker.controller(1, 2);
    lab.split([1], [2]);
    await waits(first, /waiting for node 2 \(\S+\) to be fenced/);
    await waits(second, /waiting for node 1 \(\S+\) to be fenced/);
    await pacemaker.controller(2);
    expect([writes(first), writes(second)]).to.deep.equal([false, false]);
    await pacemaker.reset(1);
    await first.kill();
    await pacemaker.run(2, 'stonith_admin', '--confirm', 'n1');
    await waits(second, /Pacemaker has fenced node 1/);
    await eventually('the failover', () => writes(second));
  });
});
