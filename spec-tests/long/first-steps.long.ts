// @minutes 7
// @needs root unshare setpriv ip curl openssl
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, copyFileSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect } from 'chai';

const CHECKOUT = resolve(import.meta.dirname, '../..');
const NOBODY = 65534;

/** A line of a page, with the check of what its comment promises. */
function checked(line: string): string {
  const [, command, output, isEndless] = /^(.*?) *# prints "(.*)"( until Ctrl-C)?$/.exec(line) ?? [];
  // The node in the background must end without an error.
  if (line.startsWith('npx chorale leave')) return `${line}\nwait $node`;
  if (/ &( +#.*)?$/.test(line)) return `${line}\nnode=$!`;
  if (command === undefined) return line.includes(' && ') ? `${line} || exit` : line;
  return isEndless
    ? `exec 3< <(exec ${command}); grep -qx '${output}' <&3; kill $!`
    : `output=$(${command}); test "$output" = '${output}'`;
}

/** A page's files and commands as shell scripts. The first ends with the installation. */
function scriptsOf(page: string): [installation: string, rest: string] {
  const blocks = [...readFileSync(join(CHECKOUT, page), 'utf8').matchAll(/^```(js|ts|sh)\n([^]*?)^```/gm)];
  const steps = blocks.flatMap(([, kind, code]) =>
    kind === 'sh' ? code!.split('\n').map(checked) : `cat > ${/^\/\/ (\S+)/.exec(code!)![1]} <<'FILE'\n${code}FILE`,
  );
  const installed = 1 + steps.findLastIndex((step) => step.includes('npm install'));
  expect(installed).to.be.within(1, steps.length - 2);
  return [steps.slice(0, installed).join('\n'), steps.slice(installed).join('\n')];
}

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
    ['docs/programming/plugin-tutorial.md', 'docs/programming/services.md'],
    ['docs/programming/service-tutorial.md'],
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
