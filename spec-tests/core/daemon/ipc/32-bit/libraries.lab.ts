// @cpus 1
import { spawn } from 'node:child_process';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { endOf } from '../../../../../core/platform/child-end.js';
import { makeLibraries } from '../../../../plugins/ais/c-build.js';
import { Lines } from '../../../cli/lines.js';
import { TestCluster, type TestDaemon } from '../../../cli/processes.js';
import { execFileSync, spawnSync } from '../../../../support/commands.js';

const ROOT = resolve(import.meta.dirname, '../../../../..');
/** gcc-multilib would add the kernel's headers, but conflicts with the cross compiler that a release needs. */
const M32 = ['-m32', '-idirafter', '/usr/include/x86_64-linux-gnu'];
const SERVICES = ['Clm', 'Ckpt', 'Evt', 'Msg', 'Lck', 'Tmr', 'Amf'];
const FAMILIES = ['openais', 'opensaf'];
const SA_FORUM = SERVICES.map((name) => `-lSa${name}`);

describe('32-bit programs on a 64-bit daemon', function () {
  this.timeout(600_000);
  let directory: string | undefined;
  const at = (...names: string[]): string => join(directory!, ...names);

  function compile(program: string, source: string, libraries: readonly string[]): void {
    const prefix = at(program, '..');
    const flags = [
      ...(program.startsWith('32') ? M32 : []),
      '-pthread',
      `-I${prefix}/include`,
      `-I${prefix}/include/openais`,
      `-L${prefix}/lib`,
      `-Wl,-rpath,${prefix}/lib`,
    ];
    execFileSync('cc', [...flags, '-o', at(program), join(ROOT, 'spec-tests', source), ...libraries]);
  }

  function install(folder: string, prefix: string, ...settings: string[]): void {
    settings.push(`CC=cc ${M32.join(' ')}`, 'CFLAGS=-Werror', `PREFIX=${at(prefix)}`, `BUILD=${at(folder)}`);
    execFileSync('make', ['-sC', join(ROOT, 'native', folder), 'install', ...settings], { timeout: 400_000 });
  }

  before(function () {
    const input = '#include <corosync/hdb.h>\nint main(void) {}';
    if (spawnSync('cc', [...M32, '-xc', '-o', '/dev/null', '-'], { input }).status !== 0) this.skip();
    directory = mkdtempSync(join(tmpdir(), 'chorale-32-bit-'));
    for (const folder of ['ccs', 'confdb', 'evs']) install(folder, '32');
    for (const family of FAMILIES) {
      install('ais', `32-${family}`, `FAMILY=${family}`);
      compile(`32-${family}/program`, 'core/daemon/ipc/32-bit/program.c', SA_FORUM);
      for (const name of ['scenarios', 'component'])
        compile(`32-${family}/${name}`, `plugins/ais/c-abi/${name}.c`, SA_FORUM);
    }
    makeLibraries(['install', `PREFIX=${at('64')}`, 'FAMILY=opensaf']);
    compile('64/program', 'core/daemon/ipc/32-bit/program.c', SA_FORUM);
    compile('32/ccs', 'plugins/cman/ccs/ccs-program.c', ['-lccs']);
    for (const name of ['confdb', 'evs'])
      compile(`32/${name}`, `core/services/confdb/${name}-program.c`, [`-l${name}`]);
  });
  after(() => directory && rmSync(directory, { recursive: true }));

  // The families differ only in their types, and share the code of both kinds of IPC.
  for (const family of FAMILIES) {
    const type = family === 'openais' ? 'shm' : 'socket';
    describe(`of the ${family} family, with qb_ipc_type: ${type}`, () => {
      let cluster: TestCluster;
      let daemon: TestDaemon;
      let env: NodeJS.ProcessEnv;

      function run(program: string, argument: string, input = ''): string {
        const { status, stdout, stderr } = spawnSync(at(program), [argument], { env, input, encoding: 'utf8' });
        expect(status, `${program} ${argument}: ${stdout}${stderr}`).to.equal(0);
        return stdout;
      }

      before(async () => {
        cluster = await TestCluster.make({ services: SERVICES.map((name) => `chorale/${name.toLowerCase()}`) });
        const file = cluster.configFile(1);
        writeFileSync(file, readFileSync(file, 'utf8').replace('system {', `$&\nqb_ipc_type: ${type}`));
        appendFileSync(file, `service {\nname: chorale/cman\nrun_dir: ${cluster.directory}\n}\n`);
        const web = {
          nodes: ['n1'],
          components: { web: { category: 'sa_aware', instantiate: at(`32-${family}/component`) } },
          instances: { page: { work: { http: { type: 'web', attributes: { port: 8080 } } } } },
        };
        writeFileSync(join(cluster.directory, 'amf.json'), JSON.stringify({ applications: { web } }));
        env = {
          CHORALE_SOCKET: join(cluster.runDirectory, 'choraled-n1.sock'),
          CHORALE_CCS_SOCKET: join(cluster.directory, 'chorale-ccs'),
        };
        run(`32-${family}/scenarios`, 'alone');
        daemon = cluster.start(1);
        await daemon.synchronized();
      });
      after(() => cluster?.close());

      it('get their work from AMF', () => daemon.log.find(/=http,.*, state 1: port=8080$/));

      it('share a checkpoint with 64-bit programs, and get members, events and timers', () => {
        expect(run(`32-${family}/program`, 'write') + run('64/program', 'read')).to.equal('32 bits\n64 bits\n');
        expect(run('64/program', 'write') + run(`32-${family}/program`, 'read')).to.equal('64 bits\n32 bits\n');
      });

      it('poll, fork, and use threads, queues and locks', () => {
        for (const name of ['status', 'selection', 'daemonized', 'finalized-in-child', 'threads', 'versions'])
          expect(run(`32-${family}/scenarios`, name)).to.equal('');
      });

      it('read the configuration through libccs', () => {
        expect(run('32/ccs', '', 'connect\nget 1 /cluster/@name\n')).to.equal('1\n0 test\n');
      });

      it('use libconfdb and libevs', () => {
        run('32/confdb', 'objects');
        expect(run('32/confdb', 'totem')).to.contain('cluster_name=test');
        run('32/evs', '');
      });

      it("notice the daemon's end", async () => {
        const child = spawn(at(`32-${family}/program`), ['outlive'], { env, timeout: 120_000 });
        await new Lines(child.stdout).find(/32 bits/);
        await Promise.all([endOf(child), daemon.kill()]);
        expect(child.exitCode).to.equal(0);
      });
    });
  }
});
