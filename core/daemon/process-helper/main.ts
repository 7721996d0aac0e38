import { closeSync } from 'node:fs';
import { loadNative } from '../../platform/native.js';
import { watchLeaseExpiry } from '../leases/expiry-watch.js';
import { SharedTable } from '../leases/shared-table.js';
import { Cgroups } from './cgroups.js';
import { Deadlines } from './deadlines.js';
import { Exemptions } from './exemptions.js';
import { FollowedPrograms } from './followed-programs.js';
import type { HelperAnswer, HelperRequest } from './messages.js';
import { Programs } from './programs.js';
import { WatchedProcesses } from './watched-processes.js';

/*
 * The process helper starts programs on behalf of the daemon, so that the real-time daemon never forks. When the daemon exits for any
 * reason, the helper kills those programs and exits. When the node's ring lease expires, it kills all but the exempt ones, and keeps
 * running. An engine's deadline does the same to the programs of that engine.
 */

const [socket = '', daemon = '', leaseTable] = process.argv.slice(2);
const native = loadNative();
// The processes of a subreaper that is killed then become children of this process, and not of init.
native.becomeSubreaper();
const watched: WatchedProcesses = new WatchedProcesses((pid) => programs.isRunning(pid));
const programs = new Programs({
  socket,
  daemon,
  cgroups: Cgroups.delegated(daemon, native),
  reap: (pid) => native.reap(pid),
  ended: (pid, how) => watched.ended(pid, how),
});
const followed = new FollowedPrograms();
const exemptions = new Exemptions((marks, prefix) => programs.killAllPrograms(marks, prefix));
const deadlines = new Deadlines((mark) => exemptions.leaseExpired(mark));

const daemonPid = process.ppid;
let isOrphaned = false;

function take(request: HelperRequest): void {
  // `disconnect` comes only after the requests that are still in the channel. A dead daemon's programs must not start until then.
  if (!isOrphaned && process.ppid !== daemonPid) {
    isOrphaned = true;
    programs.killAllPrograms();
  }
  if (isOrphaned && request.kind === 'start' && (!request.command.outlives || request.command.abortOnStop)) return;
  const { id } = request;
  const answer = (event: HelperAnswer['event']): void => {
    if (process.connected) process.send!({ id, event } satisfies HelperAnswer, undefined, undefined, () => undefined);
  };
  if (request.kind === 'start') {
    programs.start(request.command, request.mark, answer, request.guarded);
    deadlines.started(request.mark);
  } else if (request.kind === 'deadline') deadlines.set(id, request.mark, request.atNs);
  else if (request.kind === 'end') programs.end(request.mark, answer, request.graceMs);
  else if (request.kind === 'exempt') exemptions.add(id, { ...request, expired: () => answer({ kind: 'expired' }) });
  else if (request.kind === 'forget')
    for (const requests of [watched, followed, exemptions, deadlines]) requests.forget(id);
  else if (request.kind === 'follow') {
    const { startCommand, outlives = false } = request.program;
    followed.follow(id, programs.treeOf(request.mark, outlives), startCommand, (state) =>
      answer({ kind: 'followed', state }),
    );
  } else watched.watch(id, request.pid, request.depth, (end) => answer({ kind: 'watched', end }));
}

if (leaseTable !== undefined) {
  // Other nodes take over soon after the lease has expired, and a stopped daemon cannot kill its programs itself.
  watchLeaseExpiry(new SharedTable(Number(leaseTable)), () => exemptions.leaseExpired());
  closeSync(Number(leaseTable));
}

process.title = `chorale: processes of ${socket}`;
// Terminal signals are meant for the daemon.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
process.on('disconnect', () => {
  // Kill immediately: another node may take over their work.
  programs.killAllPrograms();
  process.exit();
});
process.on('message', take);
