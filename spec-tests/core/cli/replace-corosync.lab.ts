import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { expect } from 'chai';
import { EngineSwitch } from '../../../core/client/command/systemd/switch-engine.js';
import { packagedUnit, settingsOf, systemdUnit } from '../../../core/client/command/systemd/unit-text.js';
import { packageFolder } from '../../../core/platform/package-folder.js';
import { spawnSync } from '../../support/commands.js';
import { CHORALE, run } from './processes.js';

const ETC = 'etc/systemd/system';
const VENDOR = 'usr/lib/systemd/system';
const DROP_IN = `${ETC}/corosync.service.d/00-chorale.conf`;
const COROSYNC_UNIT = `[Service]
ExecStart=/usr/sbin/corosync -f
ExecStop=/usr/sbin/corosync-cfgtool -H
[Install]
WantedBy=multi-user.target
`;

describe('cli: systemd replace-corosync and restore-corosync, in an image', () => {
  let root: string;
  before(function () {
    if (spawnSync('systemctl', ['--version']).status === 0) return;
    if (process.env['CI']) throw new Error('systemctl is missing: see .ci/run');
    this.skip();
  });
  beforeEach(() => {
    root = fs.mkdtempSync(join(tmpdir(), 'chorale-image-'));
    fs.mkdirSync(join(root, ETC), { recursive: true });
    write(`${VENDOR}/corosync.service`, COROSYNC_UNIT);
    write(`${VENDOR}/choraled.service`, packagedUnit(packageFolder()));
  });
  afterEach(() => fs.rmSync(root, { recursive: true }));

  function write(path: string, text: string): void {
    fs.mkdirSync(dirname(join(root, path)), { recursive: true });
    fs.writeFileSync(join(root, path), text);
  }
  function systemctl(...words: string[]): void {
    const { status, stderr } = spawnSync('systemctl', [`--root=${root}`, ...words], { encoding: 'utf8' });
    expect(status, stderr).to.equal(0);
  }
  const stateOf = (unit: string): string =>
    spawnSync('systemctl', [`--root=${root}`, 'is-enabled', unit], { encoding: 'utf8' }).stdout.trim();
  /** The text of each file, and the target of each link. */
  const contents = (): Record<string, string> =>
    Object.fromEntries(
      fs
        .readdirSync(root, { recursive: true, withFileTypes: true })
        .filter((entry) => !entry.isDirectory())
        .map((entry) => {
          const path = join(entry.parentPath, entry.name);
          return [relative(root, path), entry.isFile() ? fs.readFileSync(path, 'utf8') : fs.readlinkSync(path)];
        }),
    );
  async function said(command: 'replaceCorosync' | 'restoreCorosync'): Promise<string> {
    const lines: string[] = [];
    await new EngineSwitch((line) => lines.push(line), root)[command]();
    return lines.join('\n');
  }
  const replace = (): Promise<string> => said('replaceCorosync');
  const restore = (): Promise<string> => said('restoreCorosync');
  const refusal = (): Promise<string> => replace().then(expect.fail, (error: Error) => error.message);

  it("replaces Corosync's commands with all settings of Chorale's unit", async () => {
    expect(await replace()).to.include(`Wrote /${DROP_IN}`);
    const settings = settingsOf(contents()[DROP_IN]!, 'Service');
    expect(settings).to.include.members(settingsOf(packagedUnit(packageFolder()), 'Service'));
    expect(settings.filter((line) => /^Exec(Start|Stop)=/.test(line))).to.deep.equal([
      'ExecStart=',
      'ExecStop=',
      'ExecStart=choraled -f $CHORALED_OPTIONS',
    ]);
  });

  for (const [state, boot] of [
    ['enabled', 'It starts at boot.'],
    ['disabled', 'It does not start at boot.'],
  ] as const) {
    it(`can be repeated and undone, and leaves the unit ${state}`, async () => {
      if (state === 'enabled') systemctl('enable', 'corosync');
      const before = contents();
      expect(await replace()).to.include(`corosync.service now starts Chorale. ${boot}`);
      expect(stateOf('corosync')).to.equal(state);
      const replaced = contents();
      expect(await replace()).to.equal(`Nothing to change: corosync.service already starts Chorale. ${boot}`);
      expect(contents()).to.deep.equal(replaced);
      expect(await restore()).to.include(`corosync.service now starts Corosync. ${boot}`);
      expect(await restore()).to.equal(`Nothing to change: corosync.service already starts Corosync. ${boot}`);
      expect(contents()).to.deep.equal(before);
    });
  }

  for (const name of ['corosync', 'choraled']) {
    it(`keeps Chorale when the unit is enabled and disabled as ${name}`, async () => {
      await replace();
      const replaced = contents();
      systemctl('enable', name);
      expect(stateOf('corosync')).to.equal('enabled');
      systemctl('disable', name);
      expect(contents()).to.deep.equal(replaced);
    });
  }

  it('converts the alias into what a new installation has', async () => {
    systemctl('enable', 'choraled');
    expect(await replace())
      .to.include('Removed the alias')
      .and.include('It starts at boot');
    const converted = contents();
    await restore();
    systemctl('disable', 'corosync');
    await replace();
    systemctl('enable', 'corosync');
    expect(contents()).to.deep.equal(converted);
  });

  it('restores Corosync from the alias too', async () => {
    systemctl('enable', 'choraled');
    await restore();
    expect([stateOf('corosync'), stateOf('choraled')]).to.deep.equal(['enabled', 'disabled']);
    expect(contents()).not.to.have.property(DROP_IN);
  });

  it('sets aside the unit of an installation with npm, names what was edited in it, and brings it back', async () => {
    const own = systemdUnit('/opt/node 20/bin/node', packageFolder()).replace('#Restart=on', 'Restart=on');
    write(`${ETC}/choraled.service`, own);
    systemctl('enable', 'choraled');
    expect((await replace()).match(/^ {2}.*/gm)).to.deep.equal(['  Restart=on-failure']);
    expect([stateOf('corosync'), stateOf('choraled')]).to.deep.equal(['enabled', 'alias']);
    await restore();
    expect(contents()[`${ETC}/choraled.service`]).to.equal(own);
  });

  it('provides corosync.service where Corosync is not installed, and returns to choraled.service', async () => {
    fs.rmSync(join(root, VENDOR, 'corosync.service'));
    await replace();
    systemctl('enable', 'corosync');
    expect(await restore()).to.include('Corosync is not installed');
    expect(stateOf('choraled')).to.equal('enabled');
    expect(Object.keys(contents()).join()).not.to.include('corosync');
  });

  it("changes nothing if the administrator's files would keep Chorale from running", async () => {
    write(`${ETC}/corosync.service.d/override.conf`, '[Service]\nExecStart=\nExecStart=/opt/corosync -f\n');
    expect(await refusal()).to.match(/override.conf sets ExecStart/);
    write(`${ETC}/corosync.service.d/override.conf`, '[Service]\nRestart=on-failure\n');
    systemctl('mask', 'corosync');
    expect(await refusal()).to.match(/is masked: run "systemctl unmask corosync"/);
    expect(contents()).not.to.have.property(DROP_IN);
    systemctl('unmask', 'corosync');
    await replace();
    await restore();
    expect(contents()).to.have.property(`${ETC}/corosync.service.d/override.conf`);
  });

  it("says that Corosync's options do not apply", async () => {
    write('etc/default/corosync', 'COROSYNC_OPTIONS=""\n');
    expect(await replace()).not.to.include('COROSYNC_OPTIONS');
    write('etc/default/corosync', 'COROSYNC_OPTIONS="-c /etc/other.conf"\n');
    expect(await replace()).to.include('does not read COROSYNC_OPTIONS (-c /etc/other.conf)');
  });

  it('is a command, which refuses a directory without a system', async () => {
    const replaced = await run(CHORALE, ['systemd', 'replace-corosync', '--root', root]);
    expect(replaced.stdout).to.include('corosync.service now starts Chorale');
    const refused = await run(CHORALE, ['systemd', 'restore-corosync', '--root', join(root, 'typo')]);
    expect(refused).to.include({ code: 1, stdout: '' });
    expect(refused.stderr).to.include('is not the root directory of a system');
  });
});
