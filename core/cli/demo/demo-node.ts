import { spawn, type ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import { extname, join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { CsError } from '../../base/errors.js';
import { nodeClock } from '../../platform/node-clock.js';
import type { RingsView } from '../../client/protocol/control.proto.js';
import type { NodeStatus } from '../../client/protocol/node-status.js';
import { connect } from '../../client/connect.js';
import { ControlClient } from '../../client/control-client.js';
import { CpgClient, type CpgEvent } from '../../services/cpg/client/client.js';
import { formatRingId } from '../../base/ring.js';
import { configFile, instanceOf, type LoopbackLayout } from '../../platform/loopback-layout.js';
import { readLogLine, type LogLine } from './log-line.js';
import type { OrderCheck } from './order-check.js';

const DAEMON = fileURLToPath(new URL(`../choraled${extname(import.meta.url)}`, import.meta.url));
const GROUP = 'demo';
/** Intervals of connection attempts to a starting daemon, and of status polls. */
const RETRY_MS = 50;
const STATUS_MS = 250;
/** Limit of multicasts in flight. */
const MAX_PENDING = 256;
/** A node that has not left after this time is killed. */
const STOP_DEADLINE_MS = 7000;
/** Log lines to show when the node exits unexpectedly. */
const MAX_LOG_LINES = 12;

/** The state of the node's process; `status` has the state that the daemon reports. */
export type NodeLife = 'starting' | 'up' | 'stopping' | 'killed' | 'left' | 'failed';

export interface NodeListener {
  logged(node: number, line: LogLine): void;
  /** The process has exited unexpectedly. */
  failed(node: number, cause: string): void;
}

type DaemonProcess = ChildProcessByStdio<Writable, null, Readable>;

/** One node of the demo: a choraled process, used through the ordinary client libraries. */
export class DemoNode {
  life: NodeLife = 'left';
  status: NodeStatus | undefined;
  /** Only with several rings. */
  rings: RingsView | undefined;
  /** Messages sent since the node was last started. */
  sent = 0;
  private delivered = 0;
  private pending = 0;
  private child: DaemonProcess | undefined;
  private client: CpgClient | undefined;
  private ringId: string | undefined;
  private members: readonly number[] = [];
  private lastLines: string[] = [];
  /** The state to enter on a requested exit. */
  private asked: 'killed' | 'left' | undefined;

  constructor(
    readonly id: number,
    private readonly layout: LoopbackLayout,
    private readonly check: OrderCheck,
    private readonly listener: NodeListener,
  ) {}

  get runs(): boolean {
    return this.child !== undefined;
  }

  /** Process id of the daemon; 0 if it does not run. */
  get pid(): number {
    return this.child?.pid ?? 0;
  }

  start(): void {
    if (this.child !== undefined) return;
    const child: DaemonProcess = spawn(
      process.execPath,
      [
        ...process.execArgv,
        DAEMON,
        '-f',
        '--with-stdin',
        '-c',
        configFile(this.layout, this.id),
        '-i',
        instanceOf(this.id),
      ],
      {
        stdio: ['pipe', 'ignore', 'pipe'],
        // Detached from the terminal, so that Ctrl-C and SIGHUP reach only the demo, which stops the nodes in order.
        detached: true,
        env: { ...process.env, CHORALE_RUN_DIR: this.layout.runDirectory },
      },
    );
    this.child = child;
    this.life = 'starting';
    this.asked = undefined;
    this.sent = this.delivered = this.pending = 0;
    this.lastLines = [];
    child.stdin.on('error', () => undefined);
    createInterface({ input: child.stderr }).on('line', (line) => this.line(line));
    child.on('error', (error) => this.ended(child, error.message));
    child.on('close', (code, signal) =>
      this.ended(child, signal === null ? `exit code ${code}` : `killed by ${signal}`),
    );
    void this.connectClients(child);
  }

  /** Simulates a crash. */
  kill(): void {
    this.asked = 'killed';
    this.child?.kill('SIGKILL');
  }

  /** Leaves the ring gracefully. */
  leave(): void {
    if (this.child === undefined) return;
    this.asked = 'left';
    this.life = 'stopping';
    this.child.kill('SIGTERM');
  }

  /** Leaves the ring, with SIGKILL after a timeout. Resolves when the process has exited. */
  async stop(): Promise<void> {
    const { child } = this;
    if (child === undefined) return;
    const gone = once(child, 'close');
    this.leave();
    const late = setTimeout(() => child.kill('SIGKILL'), STOP_DEADLINE_MS);
    await gone;
    clearTimeout(late);
  }

  /** Multicasts up to `count` messages; fewer when the daemon is busy. */
  send(count: number): void {
    const { client } = this;
    if (client === undefined || this.life !== 'up') return;
    const settled = (): void => void (client === this.client && this.pending--);
    for (let i = 0; i < count && this.pending < MAX_PENDING; i++) {
      this.pending++;
      this.sent++;
      client.multicast(`${this.sent} of the messages in one order, everywhere the same`).then(settled, settled);
    }
  }

  /** Whether the node has delivered every message that it sent. */
  get hasDeliveredOwnMessages(): boolean {
    return this.pending === 0 && this.delivered === this.sent;
  }

  private get socket(): string {
    return join(this.layout.runDirectory, `choraled-${instanceOf(this.id)}.sock`);
  }

  /** Connects to the daemon as soon as it listens, joins the group, and polls its status. */
  private async connectClients(child: DaemonProcess): Promise<void> {
    const alive = (): boolean => this.child === child;
    const control = await untilConnected(alive, () => ControlClient.connect({ path: this.socket }));
    void this.pollStatus(child, control);
    const connection = await untilConnected(alive, () => connect('cpg', { path: this.socket }));
    if (connection === undefined) return;
    const client = new CpgClient(connection, { pid: process.pid, clock: nodeClock, ringAtJoin: true });
    client.listen((event) => {
      if (alive()) this.event(event);
    });
    this.client = client;
    try {
      await client.join(GROUP);
      if (alive() && this.life === 'starting') this.life = 'up';
    } catch (error) {
      // The daemon has exited, which `ended` reports.
      if (!(error instanceof CsError)) throw error;
    }
  }

  private async pollStatus(child: DaemonProcess, control: ControlClient | undefined): Promise<void> {
    while (control !== undefined && this.child === child) {
      try {
        if (this.layout.ringsPort === undefined) this.status = await control.status();
        else ({ status: this.status, rings: this.rings } = await control.overview());
      } catch (error) {
        if (error instanceof CsError) break;
        throw error;
      }
      await sleep(STATUS_MS, undefined, { ref: false });
    }
    control?.close();
  }

  private event(event: CpgEvent): void {
    if (event.kind === 'message') {
      const number = Number.parseInt(Buffer.from(event.data).toString(), 10);
      if (event.sender.nodeId === this.id) this.delivered++;
      this.check.deliver(this.id, { sender: event.sender.nodeId, number, data: event.data });
      return;
    }
    if (event.kind === 'ring') this.ringId = formatRingId(event.ringId);
    else this.members = event.members.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
    if (this.layout.ringsPort !== undefined) {
      // A ring's own changes are no part of a wide group's order.
      if (event.kind !== 'ring') this.check.begin(this.id, `the group with ${this.members.join(' ')}`, this.members);
      return;
    }
    // The ring event follows the first group change; nothing is delivered in between.
    if (this.ringId === undefined) return;
    this.check.begin(this.id, `ring ${this.ringId} with ${this.members.join(' ')}`, this.members);
  }

  private line(text: string): void {
    this.lastLines.push(text);
    if (this.lastLines.length > MAX_LOG_LINES) this.lastLines.shift();
    this.listener.logged(this.id, readLogLine(text));
  }

  private ended(child: DaemonProcess, how: string): void {
    if (this.child !== child) return;
    this.child = undefined;
    this.client?.close();
    this.client = undefined;
    this.status = undefined;
    this.rings = undefined;
    this.ringId = undefined;
    this.members = [];
    this.life = this.asked ?? 'failed';
    this.check.gone(this.id);
    if (!this.asked) this.listener.failed(this.id, `${how}; the end of its log:\n${this.lastLines.join('\n')}`);
  }
}

/** Retries until the daemon is ready; undefined if it exits first. */
async function untilConnected<T>(alive: () => boolean, attempt: () => Promise<T>): Promise<T | undefined> {
  while (alive()) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof CsError)) throw error;
      await sleep(RETRY_MS);
    }
  }
  return undefined;
}
