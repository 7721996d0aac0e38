import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';

export const NODES = [1, 2, 3];
const KEPT_OUTPUT = 4000;

/** The calls that are compared, through a system's own Node.js client. */
export interface Client {
  put(key: string, value: string): Promise<unknown>;
  /** Takes a lock and releases it. Missing if the system has no locks. */
  readonly lockCycle?: () => Promise<unknown>;
}

/** Three running nodes. */
export interface System {
  /** The node whose failure costs most. */
  leader(): Promise<number>;
  client(node: number): Promise<Client>;
}

/** The server processes of one system. */
export class Servers {
  /** The end of what they have printed. */
  output = '';
  private readonly children = new Map<number, ChildProcess>();

  start(node: number, command: string, args: readonly string[], environment = {}): void {
    const child = spawn(command, args, {
      env: { ...process.env, ...environment },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const note = (text: unknown): void => void (this.output = `${this.output}${String(text)}`.slice(-KEPT_OUTPUT));
    child.on('error', note).stderr.on('data', note);
    this.children.set(node, child);
  }

  pid(node: number): number {
    return this.children.get(node)!.pid!;
  }

  async kill(node: number): Promise<void> {
    const child = this.children.get(node)!;
    if (child.kill('SIGKILL')) await once(child, 'close');
  }

  async close(): Promise<void> {
    await Promise.all([...this.children.keys()].map((node) => this.kill(node)));
  }
}
