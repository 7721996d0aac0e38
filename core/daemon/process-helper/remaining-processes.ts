import type { EndEvent } from './messages.js';
import { tagOfProcess, tagPrefixOf, TAG_PREFIX_LENGTH } from './process-records.js';
import { isSubreaper, processTable, type ProcessEntry } from './process-table.js';
import { signal } from './signals.js';

const FIRST_PAUSE_MS = 10;
const MAX_PAUSE_MS = 500;

/** Agents and their tools start these daemons on demand, and other services or the host then depend on them. */
const SHARED_DAEMONS = new Set(
  [
    'rpcbind portmap rpc.statd rpc.mountd rpc.idmapd rpc.gssd rpc.svcgssd rpc.rquotad sm-notify nfsdcld blkmapd gssproxy',
    'dmeventd lvmetad lvmpolld lvmlockd clvmd mdmon multipathd iscsid iscsiuio',
    'libvirtd virtqemud virtlogd virtlockd dockerd containerd containerd-shim aardvark-dns lxc-monitord',
    'sshd sshd-session dbus-daemon epmd',
  ].flatMap((names) => names.split(' ')),
);

const tagOf = (entry: ProcessEntry): string => tagOfProcess(entry.pid, isSubreaper(entry));

/** Ends the processes that successful programs have left to outlive the daemon, including those of earlier daemons. */
export class RemainingProcesses {
  private prefixes: Set<string> | undefined;

  /** Whether an earlier helper may have left processes with this mark. One scan answers that for all marks. */
  isInherited(mark: string): boolean {
    this.prefixes ??= new Set(processTable().map((entry) => tagOf(entry).slice(0, TAG_PREFIX_LENGTH)));
    return this.prefixes.has(tagPrefixOf(mark));
  }

  /** The subreapers with this mark that an earlier helper has left. */
  subreapersOf(mark: string): ProcessEntry[] {
    if (!this.isInherited(mark)) return [];
    return processTable().filter((entry) => isSubreaper(entry) && tagOf(entry).startsWith(tagPrefixOf(mark)));
  }

  /** Sends SIGTERM, and SIGKILL after `graceMs`. Programs that start later are not affected. */
  end(mark: string, graceMs: number, listener: (event: EndEvent) => void): void {
    const prefix = tagPrefixOf(mark);
    const killAt = performance.now() + graceMs;
    const tags = new Set<string>();
    const known = new Set<string>();
    const sweep = (pauseMs: number): void => {
      const isFirst = known.size === 0;
      const found = processesBelow((entry) => {
        const tag = tagOf(entry);
        if (isFirst && tag.startsWith(prefix)) tags.add(tag);
        return tags.has(tag) || known.has(entry.identity);
      });
      if (found.length === 0) return listener({ kind: 'gone' });
      for (const { pid, identity } of found) {
        known.add(identity);
        if (isFirst) signal(pid, 'SIGTERM');
        else if (performance.now() >= killAt && !signal(pid, 'SIGKILL')) listener({ kind: 'denied', pid });
      }
      setTimeout(() => sweep(Math.min(2 * pauseMs, MAX_PAUSE_MS)), pauseMs);
    };
    sweep(FIRST_PAUSE_MS);
  }
}

/** The matching processes and their descendants, without the shared daemons among them and theirs. A subreaper exits by itself. */
function processesBelow(matches: (entry: ProcessEntry) => boolean): ProcessEntry[] {
  const table = processTable().filter(({ isZombie }) => !isZombie);
  const withDescendants = (roots: ProcessEntry[]): Set<ProcessEntry> => {
    const all = new Set(roots);
    for (const { pid } of all) for (const entry of table) if (entry.parent === pid) all.add(entry);
    return all;
  };
  const found = [...withDescendants(table.filter(matches))];
  // An operator may have started the daemon from a session of the resource.
  const spared = withDescendants(found.filter(({ pid, name }) => pid === process.ppid || SHARED_DAEMONS.has(name)));
  return found.filter((entry) => !spared.has(entry) && !isSubreaper(entry));
}
