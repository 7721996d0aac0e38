import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { statSync } from 'node:fs';
import type { NativeAddon } from '../../platform/native.js';
import type { HelperAnswer, HelperRequest } from './messages.js';

const MAIN = new URL(import.meta.url.endsWith('.ts') ? './main.ts' : './main.js', import.meta.url);
/** It has little to remember. */
const MEMORY = ['--max-old-space-size=64', '--max-semi-space-size=1'];

type Listener = (event: HelperAnswer['event']) => void;

/** The daemon's end of its helper, which is started when it is first needed, and again when it has died. */
export class ProcessHelper {
  private child: ChildProcess | undefined;
  private readonly listeners = new Map<number, Listener>();
  private lastId = 0;

  /**
   * Tells the daemon's processes from those of others, over restarts. In containers several may listen at the same path, and see each
   * other's processes.
   */
  readonly mark: string;

  /** `socket`: where the daemon listens. `leases`: the helper kills its programs when the node's lease expires. */
  constructor(
    private readonly socket: string,
    private readonly native: Pick<NativeAddon, 'setChildrenOrdinary'>,
    private readonly leases?: { readonly tableFd: number | undefined },
  ) {
    this.mark = `${socket}@${statSync('/proc/self/ns/net').ino}`;
  }

  /** Makes a request; gives its id. What follows is told until `forget`. */
  ask(request: WithoutId<HelperRequest>, listener: Listener): number {
    const id = ++this.lastId;
    this.listeners.set(id, listener);
    this.send({ ...request, id } as HelperRequest);
    return id;
  }

  forget(id: number): void {
    if (this.listeners.delete(id)) this.child?.send({ kind: 'forget', id } satisfies HelperRequest, () => undefined);
  }

  private send(request: HelperRequest): void {
    this.child ??= this.begin();
    this.child.send(request, (error) => {
      const listener = this.listeners.get(request.id);
      if (error !== null && listener !== undefined) abort(listener, error.message);
    });
  }

  private begin(): ChildProcess {
    // The daemon's real-time priority is its own.
    this.native.setChildrenOrdinary(true);
    try {
      const tableFd = this.leases?.tableFd;
      const stdio: (number | 'ignore' | 'inherit' | 'ipc')[] = ['ignore', 'ignore', 'inherit', 'ipc'];
      const table = tableFd === undefined ? [] : [String(stdio.push(tableFd) - 1)];
      const child = fork(MAIN, [this.socket, this.mark, ...table], {
        execArgv: [...process.execArgv.filter((flag) => !flag.startsWith('--inspect')), ...MEMORY],
        serialization: 'advanced',
        stdio,
        detached: true,
      });
      child.on('message', ({ id, event }: HelperAnswer) => this.listeners.get(id)?.(event));
      child.once('exit', () => this.died(child));
      child.once('error', () => this.died(child));
      child.unref();
      child.channel?.unref();
      return child;
    } finally {
      this.native.setChildrenOrdinary(false);
    }
  }

  /** The next one kills what this one has left, before it does anything else. */
  private died(child: ChildProcess): void {
    if (this.child !== child) return;
    this.child = undefined;
    const listeners = [...this.listeners.values()];
    this.listeners.clear();
    for (const listener of listeners) abort(listener, 'the process that starts programs has died');
  }
}

function abort(listener: Listener, failure: string): void {
  listener({ kind: 'ended', failure });
  listener({ kind: 'closed' });
}

type WithoutId<T> = T extends unknown ? Omit<T, 'id'> : never;
