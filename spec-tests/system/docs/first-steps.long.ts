// @needs root unshare setpriv ip cc make pkg-config
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect } from 'chai';
import { scriptsOf } from '../docs/page-scripts.js';

const CHECKOUT = resolve(import.meta.dirname, '../../..');
const NOBODY = 65534;
/** Other tests remove the shared memory of process ids that they cannot see. */
const OWN_SHM = 'mount -t tmpfs none /dev/shm';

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
    const asUser = `setpriv --reuid ${NOBODY} --regid ${NOBODY} --clear-groups timeout 900 bash -exc "$0"`;
    const namespaces = ['--pid', '--kill-child', '--mount-proc', ...(isOffline ? ['--net'] : [])];
    const inherited = Object.entries(process.env).filter(([name]) => !/^(npm_|XDG_|CHORALE_|NODE_OPTIONS)/i.test(name));
    const child = spawn(
      'unshare',
      [...namespaces, 'sh', '-ec', `${OWN_SHM}; ${isOffline ? 'ip link set lo up;' : ''} ${asUser} 2>&1`, script],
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

  const guides = (...names: string[]): string[] => names.map((name) => `docs/guides/${name}.md`);
  const projects = {
    'the README': ['README.md'],
    'the examples of the reference': ['client/overview', 'services/deploying', 'services/definition'].map(
      (name) => `docs/reference/${name}.md`,
    ),
    'the guides for service engines': [
      ...guides('engines/first-service', 'engines/first-plugin', 'test-cluster'),
      ...guides('engines/deploying', 'engines/running-a-plugin', 'engines/production'),
    ],
    'the clients of a plugin': [...guides('engines/first-plugin'), 'docs/reference/plugins/rpc.md'],
    'the guides for the SA Forum services': [
      ...guides('ais/first-program', 'test-cluster', 'ais/locks-and-checkpoints'),
      ...guides('ais/messages', 'ais/failover', 'ais/production'),
    ],
  };
  for (const [index, [title, pages]] of Object.entries(projects).entries()) {
    it(`runs ${title}`, async () => {
      const folder = join(home, `project${index}`);
      mkdirSync(folder);
      chownSync(folder, NOBODY, NOBODY);
      copyFileSync(join(home, tarball), join(folder, tarball));
      // A guide goes on with the nodes and the variables of the one before, so all run in one shell.
      const scripts = pages.map(scriptsOf);
      await run(scripts.map(([installation]) => installation).join('\n'), folder, false);
      await run(scripts.map(([, rest]) => rest).join('\n'), folder, true);
    });
  }
});
