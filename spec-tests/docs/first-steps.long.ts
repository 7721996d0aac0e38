// @minutes 7
// @needs root unshare setpriv ip curl openssl
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect } from 'chai';
import { scriptsOf } from '../docs/page-scripts.js';

const CHECKOUT = resolve(import.meta.dirname, '../..');
const NOBODY = 65534;

describe("the manual's first steps, from the tarball, in an empty folder, as an ordinary user", () => {
  let home: string;
  let tarball: string;
  let registry: string;
  before(() => {
    home = mkdtempSync(join(tmpdir(), 'chorale-first-'));
    execFileSync('npm', ['pack', '--loglevel=error', '--ignore-scripts', '--pack-destination', home], {
      cwd: CHECKOUT,
    });
    registry = execFileSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).trim();
    tarball = readdirSync(home)[0]!;
    chownSync(home, NOBODY, NOBODY);
  });
  after(() => rmSync(home, { recursive: true }));

  /** Its processes end with it. Nodes have the standard sockets and ports, so they get a network of their own. */
  async function run(script: string, cwd: string, isOffline: boolean): Promise<void> {
    const asUser = `setpriv --reuid ${NOBODY} --regid ${NOBODY} --clear-groups timeout 400 bash -exc "$0"`;
    const namespaces = ['--pid', '--kill-child', '--mount-proc', ...(isOffline ? ['--net'] : [])];
    const inherited = Object.entries(process.env).filter(([name]) => !/^(npm_|XDG_|CHORALE_|NODE_OPTIONS)/i.test(name));
    const child = spawn(
      'unshare',
      [...namespaces, 'sh', '-ec', `${isOffline ? 'ip link set lo up;' : ''} ${asUser} 2>&1`, script],
      {
        cwd,
        env: {
          ...Object.fromEntries(inherited),
          HOME: home,
          TMPDIR: home,
          npm_config_registry: registry,
          npm_config_update_notifier: 'false',
        },
        stdio: ['ignore', 'pipe', 'inherit'],
      },
    );
    const [output, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]);
    expect(code, output).to.equal(0);
  }

  const projects = [
    ['README.md'],
    ['docs/guides/plugin-tutorial.md'],
    ['docs/reference/services/deploying.md', 'docs/reference/services/definition.md'],
    ['docs/guides/service-tutorial.md'],
  ];
  for (const [index, pages] of projects.entries()) {
    it(`runs ${pages.join(' and ')}`, async () => {
      const folder = join(home, `project${index}`);
      mkdirSync(folder);
      chownSync(folder, NOBODY, NOBODY);
      copyFileSync(join(home, tarball), join(folder, tarball));
      for (const [installation, rest] of pages.map(scriptsOf)) {
        await run(installation, folder, false);
        await run(rest, folder, true);
      }
    });
  }
});
