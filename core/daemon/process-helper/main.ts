import { closeSync } from 'node:fs';
import { loadNative } from '../../platform/native.js';
import { watchLeaseExpiry } from '../leases/expiry-watch.js';
import { SharedTable } from '../leases/shared-table.js';
import { Cgroups } from './cgroups.js';
import type { HelperAnswer, HelperRequest } from './messages.js';
import { Programs } from './programs.js';
import { WatchedProcesses } from './watched-processes.js';

/*
 * The daemon's helper: a process of its own that starts programs, so that the daemon, which turns a ring in real time, never forks.
 * When the daemon is gone, however it ended, the helper kills what it started, and ends. It does the same, and goes on, when the
 * node's lease expires.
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

function take(request: HelperRequest): void {
  const { id } = request;
  const answer = (event: HelperAnswer['event']): void => {
    if (process.connected) process.send!({ id, event } satisfies HelperAnswer, undefined, undefined, () => undefined);
  };
  if (request.kind === 'start') programs.start(request.command, request.mark, answer);
  else if (request.kind === 'end') programs.end(request.mark, answer);
  else if (request.kind === 'forget') watched.forget(id);
  else watched.watch(id, request.pid, request.depth, (end) => answer({ kind: 'watched', end }));
}

if (leaseTable !== undefined) {
  // The others go on soon after the lease has expired, and a daemon that is stopped cannot end its programs itself.
  watchLeaseExpiry(new SharedTable(Number(leaseTable)), () => programs.killAllPrograms());
  closeSync(Number(leaseTable));
}

process.title = `chorale: processes of ${socket}`;
// Signals of a terminal are for the daemon.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
process.on('disconnect', () => {
  // At once: another node may begin what they do.
  programs.killAllPrograms();
  process.exit();
});
process.on('message', take);
