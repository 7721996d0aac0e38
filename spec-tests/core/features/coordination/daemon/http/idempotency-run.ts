import type { SessionClient } from '../../../../../../core/client/session/session-client.js';
import { DefinedEngine } from '../../../../../../core/features/coordination/defined/engine.js';
import { KEY_REUSED } from '../../../../../../core/features/coordination/protocol/idempotency-codes.js';
import { DEFINITION } from '../../../../../../core/client/protocol/sessions.js';
import { SimulatedCluster } from '../../../../../../core/sdk/testing/cluster.js';
import { Random } from '../../../../../../core/sdk/testing/random.js';
import { TALLY, clientOf, count, idempotencyOf, setKey, total, type Caller } from './keyed-calls.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../../../../system/sim/cluster-run.js';

const STEPS = 4;
const ONCE = 'idempotency: every answer is the first result';

/** Callers repeat changes with idempotency keys in other sessions and on other nodes, while nodes crash and are cut off. */
export function runIdempotency(seed: number): Promise<ServiceRunResult> {
  return new IdempotencyRun(seed).play('idempotency: nothing breaks');
}

interface Change {
  readonly service: 'coordination' | 'tally';
  readonly caller: Caller;
  readonly key: string;
  /** For the map a condition, and for the service an error of its handler. */
  readonly mayFail: boolean;
  answer?: string;
}

class IdempotencyRun extends ClusterRun {
  protected readonly nodeIds: number[];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly clients = new Map<string, SessionClient>();
  private readonly changes: Change[] = [];
  private readonly calls: Promise<void>[] = [];

  constructor(seed: number) {
    super();
    const random = (this.random = new Random(seed, 'idempotency'));
    this.nodeIds = [1, 2, 3, 4, 5].slice(0, [3, 3, 5, 3, 1, 2][seed % 6]);
    const limits = seed % 2 === 0 ? { snapshotAfterBytes: 2000, retainedBytes: 0 } : {};
    this.cluster = new SimulatedCluster({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      plugins: () => [{ ...TALLY, create: (context) => new DefinedEngine(context, TALLY[DEFINITION], limits) }],
      handlerFaults: () => random.pick([0, 0, 1, 8]),
    });
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds, changes } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    for (const node of nodeIds) {
      for (const service of ['coordination', 'tally'])
        this.clients.set(`${node} ${service}`, await cluster.settled(clientOf(cluster, node, service)));
    }
    for (let step = 0; step < STEPS; step++) {
      for (let burst = 0; burst < 3; burst++) {
        this.begin();
        await cluster.run(random.uniform(0, 4));
      }
      const victims = random.chance(0.3) ? nodeIds : [random.pick(nodeIds)];
      if (random.chance(0.3)) this.part(victims.slice(0, 1));
      else for (const node of victims) cluster.crash(node);
      for (const change of changes.slice(-12)) this.calls.push(this.send(change));
      await cluster.run(random.pick([0, 100, 4000]));
      cluster.partition();
      cluster.start();
      await cluster.settled(Promise.all(this.calls));
    }
    await cluster.settled(Promise.all(changes.map((change) => this.send(change, Infinity))));
    await cluster.settled(this.check());
  }

  /** Two callers choose the same key, and each sends its change twice at once. */
  private begin(): void {
    const { random, changes } = this;
    const key = `key ${changes.length}`;
    for (const service of ['coordination', 'tally'] as const) {
      for (const caller of ['shop', 'billing'] as const) {
        const change = { service, caller, key, mayFail: random.chance(0.3) };
        changes.push(change);
        this.calls.push(this.send(change), this.send(change));
      }
    }
  }

  private call({ service, caller, key, mayFail }: Change, request: string, timeoutMs: number): Promise<string> {
    const node = this.random.pick(this.nodeIds);
    const client = this.clients.get(`${node} ${service}`)!;
    // One caller has a new token in each call, and the other a token file with another path on each node.
    const origin = caller === 'shop' ? { token: `${this.random.below(1e9)}` } : { file: `/node${node}/billing` };
    const idempotency = idempotencyOf({ caller, key, request, ...origin });
    return service === 'tally'
      ? count(client, idempotency, mayFail, timeoutMs)
      : setKey(client, idempotency, mayFail ? 0 : undefined, timeoutMs);
  }

  private async send(change: Change, timeoutMs = this.random.pick([3, 2000, Infinity])): Promise<void> {
    const answer = await this.call(change, 'first', timeoutMs);
    if (timeoutMs < Infinity && /^(UNAVAILABLE|OUTCOME_UNKNOWN)/.test(answer)) return;
    change.answer ??= answer;
    if (answer !== change.answer) this.violate(ONCE, `${change.key}: ${answer} after ${change.answer}`);
  }

  private async check(): Promise<void> {
    const { changes } = this;
    const answers = await Promise.all(changes.map((change) => this.call(change, 'another', Infinity)));
    const accepted = answers.find((answer) => !answer.startsWith(KEY_REUSED));
    if (accepted !== undefined) this.violate('idempotency: another request is refused', accepted);
    const results = changes.flatMap(({ answer }) => (/^(count|revision) /.test(answer!) ? answer! : []));
    if (new Set(results).size < results.length) this.violate('idempotency: callers share no key', results.join());
    const counted = results.filter((answer) => answer.startsWith('count')).length;
    const expected = changes.filter(({ service, mayFail }) => service === 'tally' && !mayFail).length;
    const effects = await total(this.clients.get('1 tally')!);
    if (effects !== expected || counted !== expected)
      this.violate('idempotency: one effect', `${effects} effects and ${counted} results of ${expected} changes`);
  }
}
