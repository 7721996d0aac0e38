import { connect, type Cluster } from 'chorale';
import { defineService, type Capabilities } from 'chorale/sdk';
import type { SessionClient } from '../../../../core/client/session/session-client.js';
import { usedBytes } from '../../../../core/features/coordination/budget/budget.js';
import type { Budgeted } from '../../../../core/features/coordination/budget/monitoring.js';
import { invocationOf } from '../../../../core/features/coordination/protocol/defined.js';
import { KeyedOperations } from '../../../../core/features/coordination/protocol/idempotency.js';
import { Action } from '../../../../core/features/coordination/protocol/map.proto.js';
import { encodeValue } from '../../../../core/features/coordination/protocol/values.js';
import type { ClusterError } from '../../../../core/client/protocol/cluster-error.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { clientOf, idempotencyOf, type Caller } from './daemon/http/keyed-calls.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const BOUNDED = 'budget: a state grows to the lowest setting, and no further';
const AGREED = 'budget: all members count the same, and warn from 80 %';
const FAIR = "budget: reads and other grants do not take a grant's room";
const RECOVERS = 'budget: a refused change succeeds when there is room';
const BUDGET = 64 * 1024;
const TTL_MS = 3_600_000;

const SHELF = defineService({
  name: 'shelf',
  id: 55,
  changes: {
    put({ state, timers }, key: string, value: string | undefined, expires: boolean) {
      if (value === undefined) state.delete(key);
      else state.set(key, value);
      if (expires) timers.start(key, TTL_MS, 'end');
    },
  },
  reads: { large: () => 'x'.repeat(BUDGET / 4) },
  timers: { end: () => undefined },
});

/** Fills the map or a service, as the seed selects, with the results of one grant and then with keys. Then a node joins. */
export function runBudget(seed: number): Promise<ServiceRunResult> {
  return new BudgetRun(seed).play(BOUNDED);
}

const outcomeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'done',
    ({ code }: ClusterError) => code,
  );

class BudgetRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly service: string;
  private client!: SessionClient;

  constructor(private readonly seed: number) {
    super();
    this.service = seed % 2 === 0 ? 'coordination' : 'shelf';
    const getOn = (node: number) => (key: string) =>
      key.startsWith('budget.') ? BigInt(node === 2 ? BUDGET : 2 * BUDGET) : undefined;
    this.cluster = new SimulatedCluster({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      plugins: () => [SHELF],
      capabilities: (node): Capabilities => ({
        configuration: () => ({ get: getOn(node), keys: () => [], follow: () => undefined }),
      }),
    });
  }

  protected async go(): Promise<void> {
    const { cluster, service } = this;
    cluster.start();
    await cluster.formed(1, 2, 3);
    this.client = await cluster.settled(clientOf(cluster, 1, service));
    await cluster.settled(this.fillResults());
    this.checkNode(1);
    cluster.crash(3);
    const program = await cluster.settled(connect(cluster.program(1), { timeoutMs: Infinity }));
    await cluster.settled(this.fillKeys(program));
    cluster.start(3);
    await cluster.formed(1, 2, 3);
    await cluster.run(1000);
    for (const node of this.nodeIds) this.checkNode(node);
    await cluster.settled(this.makeRoom());
  }

  private async fillResults(): Promise<void> {
    for (let at = 0; at < 5 && this.service === 'shelf'; at++) {
      const read = { ...invocationOf('large', []), idempotency: idempotencyOf({ key: `read ${at}` }) };
      this.expect(FAIR, await outcomeOf(this.client.call(KeyedOperations.change, read)), 'done');
    }
    await this.keyed('billing', 'first', 'large', 'x'.repeat(BUDGET / 4));
    const flood = await Promise.all(Array.from({ length: 100 }, (_, at) => this.keyed('shop', `${at}`, 'small', 'x')));
    this.expect(FAIR, [...new Set(flood)].join(), 'done,TOO_MANY_IDEMPOTENCY_KEYS');
    this.expect(FAIR, await this.keyed('shop', '0', 'small', 'x'), 'done');
    for (const id of 'abc') this.expect(FAIR, await this.keyed('billing', id, 'small', 'x'), 'done');
  }

  private async fillKeys(program: Cluster): Promise<void> {
    const put = (at: number): Promise<unknown> => {
      const [key, value, kind] = [`k${at % 90}`, 'x'.repeat((at * (37 + this.seed)) % 300), (at + this.seed) % 4];
      if (this.service === 'shelf') return program.service(SHELF).put(key, value, kind < 2);
      return program.map.set(key, value, kind < 2 ? { ttlMs: TTL_MS } : { session: kind === 2 });
    };
    const outcomes = [];
    for (let at = 0; at < 120; at++) {
      outcomes.push(await outcomeOf(put(at)));
      const free = BUDGET - this.usedOn(1);
      this.expect(BOUNDED, free >= 0 && (outcomes.at(-1) === 'done' || free < 1100), true);
    }
    this.expect(BOUNDED, [...new Set(outcomes)].join(), 'done,LIMIT_EXCEEDED');
  }

  private async makeRoom(): Promise<void> {
    const add = () => this.keyed('sales', 'add', 'new', 'x'.repeat(BUDGET / 16));
    this.expect(BOUNDED, await add(), 'LIMIT_EXCEEDED');
    this.expect(RECOVERS, await this.keyed('shop', 'delete', 'large', undefined), 'done');
    this.expect(RECOVERS, await add(), 'done');
  }

  private keyed(caller: Caller, id: string, key: string, value: string | undefined): Promise<string> {
    const idempotency = idempotencyOf({ key: id, caller });
    if (this.service === 'shelf')
      return outcomeOf(
        this.client.call(KeyedOperations.change, { ...invocationOf('put', [key, value, false]), idempotency }),
      );
    const action = value === undefined ? Action.DELETE : Action.SET;
    const steps = [{ action, key, value: encodeValue(value ?? ''), ttlMs: 0, session: false }];
    return outcomeOf(this.client.call(KeyedOperations.transact, { steps, idempotency }));
  }

  private usedOn(node: number): number {
    return usedBytes((this.cluster.node(node).host.service(this.service)!.engine as Budgeted).used);
  }

  private checkNode(node: number): void {
    const { plugin, engine } = this.cluster.node(node).host.service(this.service)!;
    const used = this.usedOn(1);
    const gauges = plugin.monitoring!.metrics!.filter(({ name }) => name.startsWith('budget_'));
    this.expect(AGREED, gauges.map((gauge) => gauge.samples(engine).flat()[1] as number).join(), `${BUDGET},${used}`);
    const codes = plugin.monitoring!.status!(engine).conditions!.map(({ code }) => code);
    this.expect(AGREED, codes.join(), `${used >= 0.8 * BUDGET ? 'budget-nearly-full,' : ''}limit-differs`);
  }

  private expect<T extends string | boolean>(property: string, found: T, wanted: T): void {
    if (found !== wanted)
      this.violate(property, `${this.service} at ${this.usedOn(1)} bytes: ${found} instead of ${wanted}`);
  }
}
