import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { CHORALE, CHORALED } from '../../cli/processes.js';
import { needsReleases, releasedDaemon } from '../../../system/released/builds.js';
import { RELEASES } from '../../../system/released/releases.js';
import { spawnSync } from '../../../support/commands.js';
import { endProcess } from '../../../support/end-process.js';
import { programFile } from '../../../support/program-file.js';

/** The last release with its data in Corosync's directory. */
const { commit } = RELEASES.find(({ version }) => version === '0.7.0')!;
const BOOT = `for place in /var/lib /run /dev/shm; do mount -t tmpfs -o mode=755 own $place; done
ip link set lo up; mkdir /var/lib/corosync /var/lib/chorale; echo; read -r _`;

describe('a daemon whose file names no state directory', () => {
  let directory: string;
  let host: ChildProcess;

  before(function () {
    if (process.getuid?.() !== 0 || spawnSync('unshare', ['-mn', 'true']).status !== 0) this.skip();
  });
  needsReleases(commit);
  beforeEach(async () => {
    // Unlike /tmp, this is on a disk.
    directory = mkdtempSync('/var/tmp/chorale-directories-');
    configure();
    host = spawn('unshare', ['-mnpf', '--kill-child', '--mount-proc', 'bash', '--norc', '-ec', BOOT]);
    await once(host.stdout!, 'data');
  });
  afterEach(async () => {
    await endProcess(host, 'SIGKILL');
    rmSync(directory, { recursive: true });
  });

  function configure(system = ''): void {
    const node = 'nodelist {\nnode {\nnodeid: 1\nname: n1\nring0_addr: 127.0.0.1\n}\n}\n';
    const logging = `logging {\nto_syslog: no\nto_stderr: no\nto_logfile: yes\nlogfile: ${directory}/log\n}\n`;
    const rest = `quorum {\nprovider: corosync_votequorum\n}\nsystem {\nsched_rr: no\n${system}\n}\n`;
    writeFileSync(join(directory, 'conf'), `totem {\nversion: 2\ncluster_name: shop\n}\n${node}${logging}${rest}`);
  }

  /** Runs a script on the host. `old` and `new` start a daemon, and `stop` ends it. */
  function run(script: string): string {
    const [chorale, choraled] = [CHORALE, CHORALED].map((path) => [process.execPath, ...programFile(path)].join(' '));
    const functions = `cd ${directory}; exec 2>&1; chorale() { ${chorale} "$@"; }; new() { ${choraled} -c conf "$@"; }
      old() { ${process.execPath} ${releasedDaemon(commit)} -c conf; }
      stop() { pid=$(cat /run/chorale/choraled.pid); kill $pid; tail --pid $pid -s 0.05 -f /dev/null; }`;
    const namespaces = ['-t', `${host.pid}`, '-m', '-n', `--pid=/proc/${host.pid}/ns/pid_for_children`];
    const { status, stdout } = spawnSync(
      'nsenter',
      [...namespaces, 'bash', '--norc', '-ec', `${functions}\n${script}`],
      {
        encoding: 'utf8',
        timeout: 120_000,
      },
    );
    expect(status, stdout).to.equal(0);
    return stdout;
  }
  const STORE = 'old; chorale map set color red; stop';

  it('takes the data of 0.7.0 to another file system, where it outlasts a purge of Corosync and a downgrade', () => {
    run(`mount -t tmpfs disk /var/lib/chorale; ${STORE}`);
    expect(run('new; chorale map get color')).to.equal('red\n');
    expect(run('ls /var/lib/corosync')).to.equal('lock\nringid_1\n');
    run('stop; chorale backup --state-dir /var/lib/corosync backup');
    expect(run('if old; then false; fi')).to.include('set system.state_dir');
    run('new; rm -rf /var/lib/corosync; chorale map set size 9; stop');
    expect(run('new; chorale map get color; chorale map get size; stop')).to.equal('red\n9\n');
    configure('state_dir: /var/lib/chorale');
    run('old; stop');
    expect(run('new; chorale map get color')).to.equal('red\n');
  });

  it('serves from the old directory while the new one is full', () => {
    run(`mount -t tmpfs -o size=4k disk /var/lib/chorale; ${STORE}`);
    expect(run('new; chorale map set size 9; stop; cat log')).to.match(/keeps its data in .*corosync.*ENOSPC/);
    run('mount -o remount,size=200m /var/lib/chorale; new; test -e /var/lib/chorale/owner_1');
    expect(run('chorale map get color; chorale map get size')).to.equal('red\n9\n');
  });

  it('stays on a volume until that is mounted at the new path, which would not last', () => {
    run(`mkdir volume; mount --bind volume /var/lib/corosync; ${STORE}`);
    expect(run('new; chorale map set size 9; stop; cat log')).to.include('mount that volume at /var/lib/chorale');
    run('umount /var/lib/corosync; mount --bind volume /var/lib/chorale');
    expect(run('new; chorale map get color; chorale map get size')).to.equal('red\n9\n');
  });

  it('uses one directory that is mounted at both paths', () => {
    run(`${STORE}; mount --bind /var/lib/corosync /var/lib/chorale`);
    expect(run('new; chorale map get color; stop; new; chorale map get color')).to.equal('red\nred\n');
  });

  it('refuses two directories with data, also in its check, but follows a written one', () => {
    run(`${STORE}; cp -a /var/lib/corosync/. /var/lib/chorale`);
    for (const call of ['new', 'new -t']) expect(run(`if ${call}; then false; fi`)).to.include("have a node's data");
    configure('state_dir: /var/lib/corosync');
    expect(run('new; test -e /var/lib/corosync/owner_1; chorale map get color')).to.equal('red\n');
  });
});
