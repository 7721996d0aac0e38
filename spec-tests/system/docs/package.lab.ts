import { cpSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { execFileSync } from '../../support/commands.js';

const ROOT = resolve(import.meta.dirname, '../../..');

/** The files that the manual links to. */
const linked = readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
  .filter((page) => page.endsWith('.md'))
  .flatMap((page) => {
    const links = readFileSync(join(ROOT, 'docs', page), 'utf8').match(/(?<=\]\()\.\.\/[^)#]+/g) ?? [];
    return links.map((link) => join('docs', page, '..', link));
  });

describe('the npm package', () => {
  let folder: string;
  let files: string[];

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'chorale-files-'));
    for (const path of new Set(['docs', 'examples', 'packaging', 'package.json', ...linked])) {
      cpSync(join(ROOT, path), join(folder, path), { recursive: true });
    }
    const run = (command: string, ...args: string[]): string =>
      execFileSync(command, args, { cwd: folder, encoding: 'utf8' });
    // The scripts would build it.
    run('npm', 'pkg', 'delete', 'scripts');
    const [listing] = JSON.parse(run('npm', 'pack', '--dry-run', '--json')) as [{ files: { path: string }[] }];
    files = listing.files.map(({ path }) => path);
  });
  after(() => rmSync(folder, { recursive: true }));

  it('contains the reference of every service and the examples, without their tests', () => {
    const services = ['common', 'ckpt', 'evt', 'lck', 'msg', 'amf'].map((name) => `docs/reference/ais/${name}.md`);
    services.push(
      'docs/reference/compatibility/cman.md',
      'docs/reference/failover/fencing.md',
      'docs/reference/failover/resource-manager.md',
    );
    const examples = readdirSync(join(ROOT, 'examples'), { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map(({ name }) => `examples/${name}/README.md`);
    expect(files).to.include.members([...services, ...examples, 'examples/counter/engine.ts']);
    expect(files.filter((file) => /\.(test|sim|lab)\./.test(file))).to.deep.equal([]);
  });

  it('contains every file that the manual links to', () => {
    expect(linked.filter((path) => !files.includes(path))).to.deep.equal([]);
  });

  it('contains the systemd unit', () => {
    expect(files).to.include('packaging/systemd/choraled.service');
  });
});
