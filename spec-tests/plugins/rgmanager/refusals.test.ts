import { expect } from 'chai';
import type { Files, Machine } from 'chorale/sdk/engine';
import { refuseBesideOriginal } from '../../../plugins/rgmanager/original.js';
import { service } from './cluster.js';
import { on, useClusters } from './scenario.js';

describe('rgmanager: beside the original', () => {
  const start = (pidFile: string | undefined, program: string) => () => {
    const files = { read: (path: string) => (path === '/var/run/rgmanager.pid' ? pidFile : undefined) } as Files;
    const machine = { processName: (pid: number) => (pid === 77 ? program : '') } as Machine;
    refuseBesideOriginal({}, files, machine);
  };

  it('refuses to start, and names the process', () => {
    for (const program of ['rgmanager', 'clurgmgrd']) expect(start('77\n', program)).to.throw('runs with pid 77');
  });

  it('ignores a pid file that is missing or stale', () => {
    expect(start(undefined, 'rgmanager')).not.to.throw();
    expect(start('77\n', 'sshd')).not.to.throw();
  });
});

describe('rgmanager: hardrecovery', () => {
  const { started } = useClusters();

  for (const [hardrecovery, reboot, reboots] of [
    ['1', 'yes', [1]],
    ['1', 'no', []],
    ['0', 'yes', []],
  ] as const) {
    it(`with hardrecovery="${hardrecovery}" and reboot="${reboot}", a failed stop reboots ${reboots.length} nodes`, async () => {
      const world = await started([service('web', { hardrecovery })], { settings: { reboot } });
      world.behaviour = on('stop', 'fails');
      await world.request('stop', 'web');
      await world.reaches('web', 'failed');
      expect(world.reboots).to.deep.equal(reboots);
    });
  }
});
