import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { SaErrorCode } from '../../../../core/client/protocol/ais/error.js';
import { build } from '../../../plugins/ais/c-runtime/build.js';
import { Lines } from '../../cli/lines.js';
import { needsLab } from '../../../system/interop/lab.js';

const CLI = fileURLToPath(new URL('../../../../dist/core/cli/', import.meta.url));
const CHORALE = [process.execPath, `${CLI}chorale.js`];
const [ROOT, DEVELOPER, OPERATOR] = [0, 65533, 65532];
const [OK, ABSENT] = ['1', String(SaErrorCode.ERR_TRY_AGAIN)];
const CONFIGURATION = `totem {\nversion: 2\ncluster_name: host\ntransport: udpu\n}
nodelist {\nnode {\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}\nservice {\nname: chorale/lck\n}
logging {\nto_stderr: yes\nto_syslog: no\n}\nsystem {\nstate_dir: /run/${OPERATOR}\nsched_rr: no\nrehearsal: no\n}\n`;

describe('the users of one host', function () {
  needsLab(this);
  const children: { child: ChildProcess; closed: Promise<unknown> }[] = [];
  let directory: string;
  let program: string;

  function launch(command: string, args: readonly string[], env: NodeJS.ProcessEnv = {}) {
    const child = spawn(command, args, { env: { PATH: process.env['PATH'], ...env } });
    const started = { child, closed: once(child, 'close'), out: new Lines(child.stdout), err: new Lines(child.stderr) };
    children.push(started);
    return started;
  }

  /** The first child keeps the host's namespaces. */
  function start(uid: number, words: readonly string[], env: NodeJS.ProcessEnv = {}) {
    const user = ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups'];
    const home = { HOME: `/run/${uid}`, XDG_RUNTIME_DIR: `/run/${uid}`, TMPDIR: `/run/${uid}` };
    return launch('nsenter', ['-t', String(children[0]!.child.pid), '-m', '-n', ...user, ...words], {
      ...home,
      ...env,
    });
  }

  async function run(...args: Parameters<typeof start>): Promise<string> {
    const { closed, out, err } = start(...args);
    await closed;
    return out.text + err.text;
  }

  before(async () => {
    chmodSync((directory = mkdtempSync(join(tmpdir(), 'chorale-users-'))), 0o755);
    program = build(directory, 'initialize.c', ['Lck']);
    writeFileSync(join(directory, 'conf'), CONFIGURATION);
    const script = `ip link set lo up; for d in /run /dev/shm; do mount -t tmpfs none $d; done; chmod 755 /run
      for u in ${ROOT} ${DEVELOPER} ${OPERATOR}; do install -d -o $u -m 700 /run/$u; done; echo ready; exec cat`;
    await launch('unshare', ['-m', '-n', 'sh', '-ec', script]).out.find(/ready/);
    await start(DEVELOPER, [...CHORALE, 'dev', 'chorale/lck']).out.find(/is ready/);
  });

  after(async () => {
    for (const { child } of children) child.kill('SIGKILL');
    await Promise.all(children.map(({ closed }) => closed));
    if (directory) rmSync(directory, { recursive: true });
  });

  const get = [...CHORALE, 'map', 'get', 'key'];

  it('find only their own development node', async () => {
    await run(DEVELOPER, [...CHORALE, 'map', 'set', 'key', 'private']);
    expect(await run(DEVELOPER, [program])).to.equal(OK);
    expect(await run(ROOT, get)).to.include('no daemon listens');
    expect(await run(ROOT, [program])).to.equal(ABSENT);
  });

  it("start a daemon beside it, and accept another user's only if that is the host's or named", async () => {
    const daemon = start(OPERATOR, [process.execPath, `${CLI}choraled.js`, '-f', '-c', join(directory, 'conf')]);
    await daemon.err.find(/Completed service synchronization/);
    expect(await run(DEVELOPER, get)).to.include('private');

    const name = [...CHORALE, 'cmap', 'get', 'totem.cluster_name'];
    for (const words of [get, name]) expect(await run(ROOT, words)).to.include(`belongs to user ${OPERATOR}`);
    expect(await run(ROOT, [program])).to.equal(ABSENT);
    for (const env of [{ CHORALE_DAEMON_UID: String(OPERATOR) }, {}]) {
      expect(await run(ROOT, name, env)).to.match(/host$/);
      expect(await run(ROOT, [program], env)).to.equal(OK);
      await run(ROOT, ['install', '-d', '-o', String(OPERATOR), '/run/chorale']);
    }
  });
});
