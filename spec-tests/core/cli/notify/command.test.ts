import { expect } from 'chai';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CommandError } from '../../../../core/client/command/context.js';
import { testProgram } from '../program.js';
import { spawnSync } from '../../../support/commands.js';
import { programFile } from '../../../support/program-file.js';

const CHORALE = join(import.meta.dirname, '../../../../core/cli/chorale.ts');

describe('cli: notify', () => {
  let directory: string;
  before(() => (directory = mkdtempSync(join(tmpdir(), 'chorale-notify-'))));
  after(() => rmSync(directory, { recursive: true }));
  const refusal = async (...args: string[]): Promise<string> => {
    const error = await testProgram()
      .run('notify', ...args)
      .then(
        () => new Error('it was taken'),
        (reason: Error) => reason,
      );
    expect(error).to.be.instanceOf(CommandError).with.property('exitCode', 2);
    return error.message;
  };

  it('says at once what is wrong with its options, and shows no secret', async () => {
    expect(await refusal('-f')).to.match(
      /no notification target is selected: give -l, -o, -s, -m HOST, -d or --webhook URL/,
    );
    expect(await refusal('-o')).to.match(/add -f/);
    expect(await refusal('-f', '-m', 'tcp:x')).to.match(/tcp:x is not a valid SNMP manager/);
    expect(await refusal('-f', '--webhook', 'ftp://x/')).to.match(/begins with ftp:/);
    const missing = await refusal('--webhook', 'http://127.0.0.1/', '--webhook-secret-file', join(directory, 'none'));
    expect(missing).to.match(/none cannot be used: ENOENT/);
    writeFileSync(join(directory, 'latin'), 'a secret from a café\n', 'latin1');
    const latin = await refusal('--webhook', 'http://127.0.0.1/', '--webhook-secret-file', join(directory, 'latin'));
    expect(latin).to.match(/latin cannot be used: it is not UTF-8/);
    writeFileSync(join(directory, 'address'), 'https://user:hush@127.0.0.1/hush\n');
    const secret = await refusal('-f', '--webhook', `@${join(directory, 'address')}`);
    expect(secret)
      .to.match(/user name or password/)
      .and.not.match(/hush/);
  });

  it('is what a link named corosync-notifyd starts', () => {
    const link = join(directory, 'corosync-notifyd');
    const words = programFile(CHORALE);
    symlinkSync(words.pop()!, link);
    const { status, stderr } = spawnSync(process.execPath, [...words, link, '-f'], { encoding: 'utf8' });
    expect(stderr).to.match(/no notification target is selected/);
    expect(status).to.equal(2);
  });
});
