import type { SessionClient } from '../../../../core/client/session/session-client.js';
import type { ClusterError } from '../../../../core/client/protocol/cluster-error.js';
import { FRAGMENT_BYTES } from '../../../../core/client/protocol/sessions.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { Ledger, LedgerCluster, textOf } from './ledger.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const STEPS = 5;
/** A fault begins at most this long after the first change of a step, so that changes are in flight. */
const BREAKS_MS = 4;

/** Clients append to a ledger, many entries at a time, while nodes crash, restart and are cut off. */
export function runSessions(seed: number): Promise<ServiceRunResult> {
  return new SessionRun(seed).play('sessions: nothing breaks');
}

/** One entry: `CLIENT NUMBER `, perhaps padded so that it needs fragments. */
interface Append {
  readonly text: string;
  /** Its place in the ledger, or the code of the error. */
  outcome?: number | string;
}

class SessionRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: LedgerCluster;
  private readonly random: Random;
  private readonly appends: Append[] = [];
  private readonly calls: Promise<void>[] = [];
  /** The highest place that any client has been told. */
  private answered = 0;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'sessions');
    this.cluster = new LedgerCluster(seed, this.random.chance(0.5));
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    const clients = [];
    for (const node of nodeIds) {
      const options = { name: `c${node}`, timeoutMs: 60_000, sessionTimeoutMs: random.pick([500, 60_000]) };
      clients.push(await cluster.client(node, options));
    }
    for (let step = 0; step < STEPS; step++) {
      for (let burst = 0; burst < 3; burst++) {
        for (const client of clients) for (let i = random.below(4); i >= 0; i--) this.calls.push(this.append(client));
        await cluster.run(random.uniform(0, BREAKS_MS));
      }
      await this.fault(clients);
      if (random.chance(0.7)) await cluster.settled(Promise.all(this.calls));
    }
    await cluster.settled(Promise.all(this.calls));
    await cluster.formed(...nodeIds);
    await cluster.settled(Promise.all(clients.map((client) => this.read(client))));
    this.check();
  }

  private async fault(clients: readonly SessionClient[]): Promise<void> {
    const { cluster, random, nodeIds } = this;
    const victims = random.chance(0.3) ? nodeIds : [random.pick(nodeIds)];
    if (random.chance(0.4)) this.part(victims.slice(0, 1));
    else for (const node of victims) cluster.crash(node);
    await cluster.run(random.pick([0, 100, 4000]));
    for (const client of clients) for (let i = 0; i < 8; i++) this.calls.push(this.append(client));
    await cluster.run(random.pick([0, 200]));
    for (const client of clients) this.calls.push(this.read(client));
    await cluster.run(10);
    cluster.partition();
    cluster.start();
  }

  private async append(client: SessionClient): Promise<void> {
    const { random } = this;
    const text = `${client.id} ${this.appends.length} `.padEnd(random.chance(0.01) ? FRAGMENT_BYTES + 99 : 0, '.');
    const append: Append = { text };
    this.appends.push(append);
    const timeoutMs = random.chance(0.2) ? random.pick([1, 50, 2000]) : undefined;
    try {
      append.outcome = (await client.call(Ledger.append, Buffer.from(text), { timeoutMs })).value;
      this.answered = Math.max(this.answered, append.outcome);
    } catch (error) {
      append.outcome = (error as ClusterError).code;
      if (timeoutMs === undefined) this.violate('sessions: a change gets its result', (error as Error).message);
    }
  }

  private async read(client: SessionClient): Promise<void> {
    const { answered } = this;
    const { value } = await client.call(Ledger.length, {});
    if (value < answered) this.violate('sessions: a read sees what was answered', `${value} of ${answered} entries`);
  }

  private check(): void {
    const [state, ...others] = this.nodeIds.map((node) => this.cluster.ledger(node).host.state);
    const texts = state!.entries.map(textOf);
    if (others.some(({ entries }) => entries.map(textOf).join() !== texts.join())) {
      this.violate('sessions: one state', 'the nodes have different ledgers');
    }
    const last = new Map<string, number>();
    for (const text of texts) {
      const [client, number] = [text.split(' ')[0]!, Number(text.split(' ')[1])];
      if (this.appends[number]?.text !== text) this.violate('sessions: a change arrives whole', text.slice(0, 50));
      else if (number <= (last.get(client) ?? -1)) this.violate('sessions: once and in order', `entry ${number}`);
      last.set(client, number);
    }
    for (const [number, { text, outcome }] of this.appends.entries()) {
      const isTrue =
        typeof outcome === 'number'
          ? texts[outcome - 1] === text
          : outcome === 'OUTCOME_UNKNOWN' || !texts.includes(text);
      if (!isTrue) this.violate('sessions: the result is true', `entry ${number} got ${outcome}`);
    }
    for (const node of this.nodeIds) {
      const events = state!.events.filter((event) => event.startsWith(`c${node} `)).map((event) => event.slice(3));
      const story = `${events.join(' ')} `;
      if (!/^(attached (disconnected|unreachable) (ended )?)*(attached )?$/.test(story)) {
        this.violate('sessions: attachments alternate', story);
      }
    }
  }
}
