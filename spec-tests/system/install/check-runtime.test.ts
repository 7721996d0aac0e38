import { resolve } from 'node:path';
import { expect } from 'chai';
import { spawnSync } from '../../support/commands.js';

const CHECK = resolve(import.meta.dirname, '../../../packaging/debian/check-runtime.js');

function warningFor(version: string, lts: string | undefined, day: string): string {
  const pretend = `
    Object.defineProperty(process, 'versions', { value: { node: '${version}' } });
    Object.defineProperty(process, 'release', { value: ${JSON.stringify({ lts })} });
    Date.now = () => Date.parse('${day}');`;
  const preload = `--import=data:text/javascript,${encodeURIComponent(pretend)}`;
  const { status, stderr } = spawnSync(process.execPath, [preload, CHECK], { encoding: 'utf8' });
  expect(status, stderr).to.equal(0);
  return stderr;
}

describe('the build of the Debian package', () => {
  it('warns of a Node.js without support, and of no other', () => {
    expect(warningFor('26.11.0', 'Lithium', '2029-05-01')).to.match(/unsupported since April 2029.*NODE_RUNTIME/);
    expect(warningFor('27.0.0', undefined, '2027-05-01')).to.match(/is not an LTS release/);
    expect(warningFor('26.11.0', 'Lithium', '2029-04-30')).to.equal('');
  });
});
