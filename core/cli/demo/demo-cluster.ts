import { setTimeout as sleep } from 'node:timers/promises';
import { RateLimit } from '../../base/log-limits.js';
import { ringOf, type LoopbackLayout } from '../../platform/loopback-layout.js';
import type { RingsView } from '../../client/protocol/control.proto.js';
import { DemoApplication } from './application.js';
import { DemoNode, type NodeListener } from './demo-node.js';
import type { DemoEvent } from './event-log.js';
import { isClusterEvent } from './log-line.js';
import { OrderCheck } from './order-check.js';

/** Interval between batches of messages. */
const TICK_MS = 20;
/** Sending pauses while more deliveries than this wait to be compared. */
const MAX_BACKLOG = 200_000;
/** Timeout for the last messages to reach all nodes. */
const SETTLE_MS = 5_000;

export interface Verdict {
  readonly good: boolean;
  readonly text: string;
}

/** The nodes, their load, and the check of the delivery order. */
export class DemoCluster {
  readonly nodes: readonly DemoNode[];
  /** Several rings, whose nodes are in one wide group. */
  readonly hasRings: boolean;
  /** Only a single ring runs it. */
  readonly application: DemoApplication | undefined;
  readonly check = new OrderCheck();
  /** Messages per second and node. */
  rate = 0;
  private readonly startedAt = performance.now();
  private ticker: NodeJS.Timeout | undefined;
  private lastTick = 0;
  private due = 0;
  private isEnding = false;
  private readonly shown = new RateLimit(1);

  constructor(
    layout: LoopbackLayout,
    private readonly onEvent: (event: DemoEvent) => void,
  ) {
    this.hasRings = layout.ringsPort !== undefined;
    this.application = this.hasRings ? undefined : new DemoApplication(layout, (text) => this.report(text));
    this.nodes = layout.nodeIds.map((id) => new DemoNode(id, layout, this.check, this.listener));
  }

  get elapsedMs(): number {
    return performance.now() - this.startedAt;
  }

  async start(): Promise<void> {
    await this.application?.install();
    for (const node of this.nodes) node.start();
    this.lastTick = performance.now();
    this.ticker = setInterval(() => this.tick(), TICK_MS);
  }

  node(id: number): DemoNode {
    return this.nodes[id - 1]!;
  }

  /** The rings as the first node that is up sees them. */
  get rings(): RingsView | undefined {
    return this.up[0]?.rings;
  }

  get up(): readonly DemoNode[] {
    return this.nodes.filter((node) => node.life === 'up');
  }

  kill(id: number): void {
    if (this.application?.holder === id) this.report(this.application.summary);
    this.report(`node ${id} is killed (SIGKILL), without notice to the others`);
    this.node(id).kill();
  }

  leave(id: number): void {
    this.report(`node ${id} is asked to leave (SIGTERM)`);
    this.node(id).leave();
  }

  restart(id: number): void {
    this.report(`node ${id} is restarted`);
    this.node(id).start();
  }

  /** Whether exactly these nodes are up, each on one ring with those of its nodelist, synchronized, and members of the group. */
  isCluster(ids: readonly number[]): boolean {
    const wanted = ids.join(' ');
    const nodes = ids.map((id) => this.node(id));
    const mates = (id: number): number[] => ringOf(id).filter((mate) => ids.includes(mate));
    return (
      this.up.map(({ id }) => id).join(' ') === wanted &&
      nodes.every(({ id, status }) => status?.state === 'operational' && `${status.members}` === `${mates(id)}`) &&
      nodes.every(({ id, status }) => status!.ringId === this.node(mates(id)[0]!).status!.ringId) &&
      nodes.every(({ id }) => this.check.progress(id)?.epoch.endsWith(`with ${wanted}`))
    );
  }

  /** Stops sending, waits until all nodes have delivered everything, and returns the verdict. */
  async judge(): Promise<Verdict> {
    this.rate = 0;
    const ids = this.up.map(({ id }) => id);
    const settled = (): boolean => this.check.isSettled(ids) && this.up.every((node) => node.hasDeliveredOwnMessages);
    for (const end = performance.now() + SETTLE_MS; !settled() && performance.now() < end;) await sleep(TICK_MS);
    const { faults, compared } = this.check;
    if (faults.length > 0) return { good: false, text: `result: the order is not the same everywhere: ${faults[0]}` };
    if (!settled()) {
      return { good: false, text: `result: some messages did not reach every node; ${this.places(ids)}` };
    }
    if (compared === 0) return { good: true, text: 'result: no messages were compared' };
    const digest = ids.length > 0 ? `, digest ${this.check.progress(ids[0]!)?.digest}` : '';
    return { good: true, text: `result: all nodes delivered the same order (${compared} messages${digest})` };
  }

  /** Resolves when all node processes have exited. */
  async stop(): Promise<void> {
    clearInterval(this.ticker);
    this.isEnding = true;
    await Promise.all(this.nodes.map((node) => node.stop()));
    this.application?.close();
  }

  private places(ids: readonly number[]): string {
    return ids
      .map((id) => {
        const progress = this.check.progress(id);
        const place = progress === undefined ? 'nowhere' : `at message ${progress.position} of ${progress.epoch}`;
        return `node ${id} is ${place}`;
      })
      .join(', ');
  }

  private report(text: string): void {
    this.onEvent({ atMs: this.elapsedMs, nodes: [], text });
  }

  private tick(): void {
    const now = performance.now();
    // Limit the burst that follows a delay.
    this.due = Math.min(this.due + (this.rate * (now - this.lastTick)) / 1000, this.rate / 4 + 1);
    this.lastTick = now;
    const count = Math.floor(this.due);
    if (count === 0 || this.check.backlog > MAX_BACKLOG) return;
    this.due -= count;
    for (const node of this.nodes) node.send(count);
  }

  private readonly listener: NodeListener = {
    logged: (node, line) => {
      // The nodes warn that their stop loses the checkpoint, which the demo intends.
      if (this.isEnding) return;
      // With many nodes, only the first that logs an event is shown.
      if (!isClusterEvent(line) || (this.hasRings && !this.shown.admits(line.text, this.elapsedMs))) return;
      this.onEvent({ atMs: this.elapsedMs, nodes: [node], text: line.text });
    },
    failed: (node, failure) => {
      for (const line of `node ${node} exited unexpectedly: ${failure}`.split('\n')) this.report(line);
    },
  };
}
