import { spawn, type ChildProcess, type ExecFileSyncOptions } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { silentLogger } from '../../../../core/base/logger.js';
import { EventPorts } from '../../../../core/daemon/capabilities/event-ports.js';
import { LocalSockets } from '../../../../core/daemon/capabilities/local-sockets.js';
import { endOf } from '../../../../core/platform/child-end.js';
import { serveCcs } from '../../../../plugins/cman/ccs/server.js';
import type { ClusterElement } from '../../../../core/base/cluster-document.js';
import { EngineUser } from '../../../core/daemon/engine-user.js';
import { execFileSync, spawnSync } from '../../../support/commands.js';
import { cluster, element } from './cluster.js';

const LIBRARY = fileURLToPath(new URL('../../../../native/ccs', import.meta.url));
const PROGRAM = fileURLToPath(new URL('ccs-program.c', import.meta.url));
const STRICT = '-Werror -Wpedantic -Wshadow -Wconversion -Wstrict-prototypes -Wmissing-prototypes';

/** A program linked to libccs.so.3, which does what it is told: ccs-program.c. */
class CcsProgram {
  private readonly child: ChildProcess;
  private readonly lines: AsyncIterator<string>;

  constructor(directory: string, path: string) {
    const env = { ...process.env, LD_LIBRARY_PATH: directory, CHORALE_CCS_SOCKET: path };
    this.child = spawn(join(directory, 'program'), { env, stdio: ['pipe', 'pipe', 'inherit'] });
    this.lines = createInterface(this.child.stdout!)[Symbol.asyncIterator]();
  }

  /** Calls a function, and resolves to what came. */
  async call(line: string): Promise<string> {
    this.child.stdin!.write(`${line}\n`);
    const { value, done } = await this.lines.next();
    return done ? 'it has ended' : value;
  }

  /** Its exit code. */
  async end(): Promise<number | null> {
    this.child.stdin!.end();
    await endOf(this.child);
    return this.child.exitCode;
  }
}

/** Whether there is a compiler that can do this. */
function compiles(...flags: readonly string[]): boolean {
  const words = ['-x', 'c', '-shared', '-fPIC', '-o', '/dev/null', ...flags, '-'];
  return spawnSync('cc', words, { input: 'int one = 1;' }).status === 0 && spawnSync('make', ['-v']).status === 0;
}

const BUILDS = [
  ['as it is installed', '-O2'],
  ['with an eye on its memory', '-g -fsanitize=address,undefined -fno-sanitize-recover'],
] as const;

for (const [how, flags] of BUILDS) {
  describe(`libccs.so.3, ${how}`, function () {
    if (!compiles(...flags.split(' '))) {
      if (process.env['CI']) throw new Error(`these tests need make and a C compiler that knows ${flags}`);
      this.title += ` (skipped: needs make and a C compiler that knows ${flags})`;
      this.pending = true;
    }

    let directory: string;
    before(() => {
      directory = mkdtempSync(join(tmpdir(), 'chorale-ccs-'));
      const options: ExecFileSyncOptions = { stdio: ['ignore', 'ignore', 'inherit'] };
      const folders = [`BUILD=${join(directory, 'build')}`, `LIBDIR=${directory}`, `INCLUDEDIR=${directory}`];
      execFileSync('make', ['-C', LIBRARY, 'install', ...folders, `CFLAGS=${STRICT} ${flags}`], options);
      const words = ['-std=c99', '-Wall', '-Wextra', '-Werror', ...flags.split(' '), `-I${directory}`, PROGRAM];
      words.push('-o', join(directory, 'program'), `-L${directory}`, '-lccs', '-pthread');
      execFileSync('cc', words, options);
    });
    after(() => rmSync(directory, { recursive: true, force: true }));

    let document: ClusterElement | undefined;
    /** The configuration once a program has found that there is none. */
    let later: ClusterElement | undefined;
    let daemon: EngineUser;
    let program: CcsProgram;
    const path = (): string => join(directory, 'socket');
    function start(): void {
      daemon = new EngineUser();
      const sockets = new LocalSockets(daemon, new EventPorts((_event, happen) => happen()));
      const present = (): ClusterElement | undefined => {
        const now = document;
        document ??= later;
        return now;
      };
      serveCcs(sockets, path(), present, silentLogger);
    }
    beforeEach(() => {
      document = cluster(7);
      later = undefined;
      start();
      program = new CcsProgram(directory, path());
    });
    afterEach(async () => {
      const code = await program.end();
      daemon.end();
      expect(code, 'the exit code of the program').to.equal(0);
    });

    /** Calls functions one after the other. */
    async function expectAll(calls: Readonly<Record<string, string>>): Promise<void> {
      for (const [line, result] of Object.entries(calls)) expect(await program.call(line), line).to.equal(result);
    }

    it('has what programs of the cluster suite import, and nothing else', () => {
      const symbols = execFileSync('nm', ['-D', '--defined-only', join(directory, 'libccs.so.3')], {
        encoding: 'utf8',
      });
      const names = symbols.split('\n').map((line) => line.split(' ')[2]);
      const functions = [
        'connect',
        'disconnect',
        'force_connect',
        'get',
        'get_list',
        'lookup_nodename',
        'read_logging',
        'set',
      ];
      // The sanitizer has names of its own.
      expect(names.filter((name) => name && !name.startsWith('__'))).to.have.members([
        ...functions.map((name) => `ccs_${name}`),
        'fullxpath',
      ]);
    });

    it('gives values, and errno where there is none', async () => {
      await expectAll({
        connect: '1',
        'get 1 /cluster/@name': '0 alpha',
        'get 1 /cluster/clusternodes/clusternode[2]/@name': '0 two',
        'get 1 /cluster/clusternodes/child::*[1]': '0 clusternode=',
        'get 1 /cluster/@no': '-1 EINVAL',
        'get 1 /cluster/@*': '-1 EINVAL',
        [`get 1 /${'x'.repeat(9000)}`]: '-1 EINVAL',
        'get 2 /cluster/@name': '-1 ENOENT',
        'list 2 /cluster/@*': '-1 ENOENT',
        'node 2 two': '-1 ENOENT',
        'set 1': '-1 ENOSYS',
        'disconnect 1': '0',
        'disconnect 1 again': '-1 ENOENT',
        'get 1 /cluster/@config_version': '-1 ENOENT',
      });
    });

    it('steps through a list, fails once and begins again', async () => {
      await program.call('connect');
      for (let round = 0; round < 2; round++) {
        for (const result of ['0 name=alpha', '0 config_version=7', '-1 EINVAL']) {
          expect(await program.call('list 1 /cluster/@*')).to.equal(result);
        }
      }
    });

    it('begins a list again after another query, and when the configuration has changed', async () => {
      await expectAll({ connect: '1', 'list 1 /cluster/@*': '0 name=alpha', 'get 1 /cluster/@name': '0 alpha' });
      expect(await program.call('list 1 /cluster/@*')).to.equal('0 name=alpha');
      document = cluster(8);
      expect(await program.call('list 1 /cluster/@*')).to.equal('0 name=alpha');
      expect(await program.call('list 1 /cluster/@*')).to.equal('0 config_version=8');
    });

    it('has full XPath for programs that ask for it', async () => {
      await expectAll({
        connect: '1',
        xpath: '2',
        'get 1 //clusternode/@name': '-1 EINVAL',
        'get 2 //clusternode/@name': '0 one.example.com',
        'get 2 /cluster/@*': '0 name=alpha',
      });
    });

    it('finds nodes by their names and addresses', async () => {
      const nodes = [
        element('clusternode', { name: '192.0.2.1' }),
        element('clusternode', { name: '192.0.2.2' }, element('altname', { name: '2001:db8::2' })),
      ];
      document = element('cluster', { config_version: '1' }, element('clusternodes', {}, ...nodes));
      await expectAll({
        connect: '1',
        'node 1 192.0.2.1': '0 192.0.2.1',
        'node 1 2001:db8::2': '0 192.0.2.2',
        'node 1 2001:db8:0:0:0:0:0:2': '0 192.0.2.2',
        'node 1 192.0.2.3': '-1 EINVAL',
      });
    });

    it('finds a node by the host of its address', async () => {
      const nodes = element('clusternodes', {}, element('clusternode', { name: '127.0.0.1' }));
      document = element('cluster', { config_version: '1' }, nodes);
      await expectAll({ connect: '1', 'node 1 localhost': '0 127.0.0.1' });
    });

    it('reads how a daemon is to log', async () => {
      const its = element('logging_daemon', { name: 'fenced', to_syslog: 'no', logfile: '/fenced.log' });
      document = cluster(7, element('logging', { syslog_priority: 'err' }, its));
      await expectAll({
        connect: '1',
        'logging 1 fenced 0': '0 1 160 3 6 /fenced.log',
        'logging 1 qdiskd 0': '0 3 160 3 6 /its.log',
        'logging 1 qdiskd 1': '1 3 160 3 7 /its.log',
        'logging 2 fenced 1': '1 3 160 6 7 /its.log',
      });
    });

    it('connects to the cluster of a name only, and waits for a configuration', async () => {
      await expectAll({
        'force 0': '1',
        'force 0 alpha': '2',
        'force 1 beta': '-1 ENOENT',
        'force 0 alp': '-1 ENOENT',
      });
      document = undefined;
      await expectAll({ connect: '-1 ENODATA', 'force 0': '-1 ENODATA' });
      later = cluster(1);
      expect(await program.call('force 1 alpha')).to.equal('5');
    });

    it('fails while there is no daemon, and goes on with the next', async () => {
      expect(await program.call('connect')).to.equal('1');
      daemon.end();
      await expectAll({ 'get 1 /cluster/@name': '-1 ENOMEM', connect: '-1 ENOMEM', 'node 1 two': '-1 ENOMEM' });
      start();
      await expectAll({ 'get 1 /cluster/@name': '0 alpha', connect: '2' });
    });

    describe('a daemon that is not well', () => {
      let sick: Server;
      afterEach(() => new Promise((closed) => sick.close(closed)));

      /** Takes the place of the daemon, and says this much when it is asked. */
      async function answerWith(bytes: Uint8Array, andEnd: boolean): Promise<void> {
        daemon.end();
        sick = createServer((socket) => {
          socket.on('error', () => undefined);
          socket.once('data', () => (andEnd ? socket.end(bytes) : socket.write(bytes)));
        }).listen(path());
        await once(sick, 'listening');
      }

      it('that ends in the middle of an answer has given none', async () => {
        await answerWith(Uint8Array.of(0, 0, 0, 9, 111, 107, 0, 55), true);
        expect(await program.call('connect')).to.equal('-1 ENOMEM');
      });

      it('that says no more is given up', async () => {
        await answerWith(Uint8Array.of(0, 0), false);
        expect(await program.call('connect')).to.equal('-1 ENOMEM');
      });

      it('that promises more than there is memory has given nothing', async () => {
        await answerWith(Uint8Array.of(255, 255, 255, 255), false);
        expect(await program.call('connect')).to.equal('-1 ENOMEM');
      });
    });

    it('serves many threads at once', async () => {
      expect(await program.call('threads 8 /cluster/@*')).to.equal(`${8 * 20 * 2}`);
    });
  });
}
