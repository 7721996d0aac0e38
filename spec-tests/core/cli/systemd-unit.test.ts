import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { systemdUnit } from '../../../core/cli/commands/systemd.js';
import { readDaemonArguments } from '../../../core/daemon/process/options.js';
import { execFileSync, spawnSync } from '../../support/commands.js';

const CHECKOUT = fileURLToPath(new URL('../../../', import.meta.url));
const UNITS = '/lib/systemd/system';
const MANAGER = '/lib/systemd/systemd';

const valueIn = (unit: string, key: string): string | undefined => new RegExp(`^${key}=(.*)$`, 'm').exec(unit)?.[1];

describe('cli: the systemd unit', () => {
  const unit = readFileSync(join(CHECKOUT, 'packaging/systemd/choraled.service'), 'utf8');

  it('starts the daemon as it understands it, and waits for its word', () => {
    const [program, ...args] = valueIn(unit, 'ExecStart')!.split(' ');
    expect(program).to.equal('choraled');
    expect(valueIn(unit, 'Type')).to.equal('notify');
    const call = readDaemonArguments(args.filter((arg) => !arg.startsWith('$')));
    expect(call).to.have.property('options').that.includes({ foreground: true });
  });

  it('has the paths of any installation, whatever is in them', () => {
    const folder = mkdtempSync(join(tmpdir(), 'chorale 100% $HOME-'));
    try {
      cpSync(join(CHECKOUT, 'packaging/systemd'), join(folder, 'packaging/systemd'), { recursive: true });
      const own = systemdUnit('/opt/node 20/bin/node', `${folder}/`);
      const words = valueIn(own, 'ExecStart')!;
      const escaped = folder.replace('%', '%%').replace('$', '$$$$');
      expect(words).to.equal(`"/opt/node 20/bin/node" "${escaped}/dist/core/cli/choraled.js" -f $CHORALED_OPTIONS`);
      expect(own).to.match(/^\[Unit\]/);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  describe('beside the units of a machine', function () {
    let directory: string;
    let environment: NodeJS.ProcessEnv;
    before(function () {
      const missing = [MANAGER, `${UNITS}/pacemaker.service`].find((path) => !existsSync(path));
      if (missing !== undefined && process.env['CI']) throw new Error(`${missing} is missing: see .ci/run`);
      if (missing !== undefined) this.skip();
      directory = mkdtempSync(join(tmpdir(), 'chorale-units-'));
      const own = join(directory, 'etc/systemd/system');
      mkdirSync(own, { recursive: true });
      for (const unit of ['choraled', 'chorale-notify'] as const) {
        writeFileSync(join(own, `${unit}.service`), systemdUnit(process.execPath, CHECKOUT, unit));
      }
      execFileSync('systemctl', [`--root=${directory}`, 'enable', 'choraled'], { stdio: 'pipe' });
      // The link is for a system whose root this directory is.
      rmSync(join(own, 'corosync.service'));
      symlinkSync('choraled.service', join(own, 'corosync.service'));
      environment = { PATH: process.env['PATH'], HOME: '/', SYSTEMD_UNIT_PATH: `${own}:${UNITS}` };
      execFileSync('chmod', ['-R', 'a+rX', directory]);
    });
    after(() => directory && rmSync(directory, { recursive: true }));

    it('has nothing that systemd-analyze finds fault with', () => {
      const checked = spawnSync(
        'systemd-analyze',
        ['verify', 'choraled.service', 'chorale-notify.service', 'pacemaker.service'],
        {
          env: environment,
          encoding: 'utf8',
        },
      );
      expect(checked.stderr).to.equal('');
      expect(checked.status).to.equal(0);
    });

    it('starts with Pacemaker, which requires corosync.service', () => {
      // systemd shows what it would start to nobody who is root.
      const user = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : {};
      const { stdout, stderr } = spawnSync(MANAGER, ['--test', '--system', '--unit=pacemaker.service'], {
        env: environment,
        encoding: 'utf8',
        maxBuffer: 1 << 26,
        ...user,
      });
      const jobs = [...`${stdout}${stderr}`.matchAll(/Action: (\S+) -> (\w+)/g)].map(
        ([, name, what]) => `${what} ${name}`,
      );
      expect(jobs).to.include.members(['start pacemaker.service', 'start choraled.service']);
      expect(jobs).not.to.include('start corosync.service');
    });
  });
});
