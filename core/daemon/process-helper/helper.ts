import type { ChildProcess } from 'node:child_process';
import { statSync } from 'node:fs';
import { loadNative } from '../../platform/native.js';
import { atOrdinaryPriority } from '../../platform/ordinary-priority.js';
import { startProcess } from '../loader/start-entry.js';
import { abort, type HelperAnswer, type HelperRequest } from './messages.js';

const MAIN = new URL(import.meta.url.endsWith('.ts') ? './main.ts' : './main.js', import.meta.url);
/** The helper keeps little state. */
const MEMORY = ['--max-old-space-size=64', '--max-semi-space-size=1'];

type Listener = (event: HelperAnswer['event']) => void;

/** The daemon's side of the process helper, which is started on first use and again after it has died. */
export class ProcessHelper {
  private child: ChildProcess | undefined;
  private readonly listeners = new Map<number, Listener>();
  private lastId = 0;
  private ownMark: string | undefined;

  /** `socket`: the daemon's socket path. `leases`: the helper kills its programs when the node's lease expires. */
  constructor(
    private readonly socket: string,
    private readonly leases?: { readonly tableFd: number | undefined },
  ) {}

  /**
   * Identifies this daemon's processes across restarts. It includes the network namespace, because daemons in containers may share a
   * socket path and see each other's processes.
   */
  get mark(): string {
    return (this.ownMark ??= `${this.socket}@${statSync('/proc/self/ns/net').ino}`);
  }

  /** Starts the helper now. Resolves when it answers or has died, and after `limitMs` at the latest. */
  start(limitMs: number): Promise<void> {
    // Without the addon, its error is the one to report.
    loadNative();
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, limitMs);
      // No program has this mark.
      const id = this.ask({ kind: 'end', mark: `${this.mark}//` }, () => {
        this.forget(id);
        clearTimeout(timer);
        resolve();
      });
    });
  }

  /** Sends a request and returns its id. The listener receives events until `forget`. */
  ask(request: WithoutId<HelperRequest>, listener: Listener): number {
    const id = ++this.lastId;
    this.listeners.set(id, listener);
    (this.child ??= this.begin()).send({ ...request, id }, (error) => {
      // A listener that retries at once would otherwise block the event loop, which has yet to report the helper's exit.
      if (error !== null) setImmediate(() => this.listeners.has(id) && abort(listener, { failure: error.message }));
    });
    return id;
  }

  forget(id: number): void {
    if (this.listeners.delete(id)) this.child?.send({ kind: 'forget', id } satisfies HelperRequest, () => undefined);
  }

  private begin(): ChildProcess {
    return atOrdinaryPriority(loadNative(), () => {
      const tableFd = this.leases?.tableFd;
      const stdio: (number | 'ignore' | 'inherit' | 'ipc')[] = ['ignore', 'ignore', 'inherit', 'ipc'];
      const table = tableFd === undefined ? [] : [String(stdio.push(tableFd) - 1)];
      const child = startProcess(MAIN, [this.socket, this.mark, ...table], {
        execArgv: [...process.execArgv.filter((flag) => !flag.startsWith('--inspect')), ...MEMORY],
        serialization: 'advanced',
        stdio,
        detached: true,
      });
      child.on('message', ({ id, event }: HelperAnswer) => this.listeners.get(id)?.(event));
      child.once('close', () => this.died(child));
      child.once('error', () => this.died(child));
      child.unref();
      child.channel?.unref();
      return child;
    });
  }

  /** The next helper begins by killing the processes that this one has left. */
  private died(child: ChildProcess): void {
    if (this.child !== child) return;
    this.child = undefined;
    const listeners = [...this.listeners.values()];
    this.listeners.clear();
    for (const listener of listeners) abort(listener, { failure: 'the process helper has died' });
  }
}

type WithoutId<T> = T extends unknown ? Omit<T, 'id'> : never;
