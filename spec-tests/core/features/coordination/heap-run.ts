import { connect } from 'chorale';
import { defineService, type Plugin } from 'chorale/sdk';
import type { Budgeted } from '../../../../core/features/coordination/budget/monitoring.js';
import { invocationOf } from '../../../../core/features/coordination/protocol/defined.js';
import { KeyedOperations } from '../../../../core/features/coordination/protocol/idempotency.js';
import type { ClusterError } from '../../../../core/client/protocol/cluster-error.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { wrapEngine } from '../../../support/wrap-engine.js';
import { clientOf, idempotencyOf } from './daemon/http/keyed-calls.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';
import { UnleasedCluster } from '../../../support/sim/unleased-cluster.js';

const BOUNDED = 'heap: the timers of all services grow to a third of the smallest heap, and no further';
const USABLE = 'heap: full services warn and can be emptied, and a small one works beside them';
const HEAP = 1_200_000;
const FULL = ['a', 'b', 'c', 'd'];
const BATCH = 5;

const serviceOf = (name: string) =>
  defineService({
    name,
    changes: {
      start({ state, timers }, count: number) {
        const first = state.get<number>('count') ?? 0;
        for (let at = first; at < first + count; at++) timers.start(`${at}`, 3_600_000, 'end');
        state.set('count', first + count);
      },
      clear({ state, timers }) {
        for (let at = 0; at < state.get<number>('count')!; at++) timers.stop(`${at}`);
      },
    },
    timers: { end: () => undefined },
  });

function withHeap(plugin: Plugin, bytes: number): Plugin {
  return wrapEngine(plugin, (context, create) => {
    context.machine.heapBytes = () => bytes;
    return create(context);
  });
}

/** Fills several services with timers at the same time. */
export function runHeap(seed: number): Promise<ServiceRunResult> {
  return new HeapRun(seed).play(USABLE);
}

class HeapRun extends ClusterRun {
  protected readonly nodeIds = [1, 2];
  protected readonly cluster: SimulatedCluster;

  constructor(seed: number) {
    super();
    const plugins = (node: number) =>
      [...FULL, 'small'].map((name) => withHeap(serviceOf(name), node === 2 ? HEAP : 10 * HEAP));
    this.cluster = new UnleasedCluster({ nodes: this.nodeIds, seed, plugins, checkServices: false });
  }

  protected async go(): Promise<void> {
    this.cluster.start();
    await this.cluster.formed(1, 2);
    await this.cluster.settled(this.fill());
  }

  private async fill(): Promise<void> {
    const client = await connect(this.cluster.program(1));
    const start = (name: string, count: number): Promise<string> =>
      client
        .service(serviceOf(name))
        .start(count)
        .then(
          () => 'done',
          ({ code, message }: ClusterError) => `${code}: ${message}`,
        );
    // Each of these would fit alone.
    for (let count = 500; count >= BATCH; count = Math.floor(0.7 * count))
      await Promise.all(FULL.map((name) => start(name, count)));
    const hosted = FULL.map((name) => this.cluster.node(1).host.service(name)!);
    const share = hosted.reduce((sum, { engine }) => sum + (engine as Budgeted).used.heapBytes, 0) / (HEAP / 3);
    if (share < 0.9 || share > 1) return this.violate(BOUNDED, `they take ${share} of that`);

    const keyed = await clientOf(this.cluster, 1, 'b');
    const keep = (key: string, name: string) =>
      keyed.call(KeyedOperations.change, { ...invocationOf(name, [0]), idempotency: idempotencyOf({ key }) });
    const results = await Promise.allSettled(Array.from({ length: 80 }, (_, at) => keep(`${at}`, 'start')));
    this.expect(BOUNDED, results.at(-1)!.status, /rejected/);
    this.expect(BOUNDED, await start('a', 4 * BATCH), /^LIMIT_EXCEEDED: .* other services use .* --max-old-space-size/);
    const { conditions } = hosted[0]!.plugin.monitoring!.status!(hosted[0]!.engine);
    this.expect(USABLE, conditions!.map(({ code }) => code).join(), /^budget-nearly-full$/);
    while ((await start('a', 1)) === 'done');
    this.expect(USABLE, await start('small', 2), /^done/);
    await keep('last', 'clear');
    this.expect(USABLE, await start('a', 4 * BATCH), /^done/);
  }

  private expect(property: string, found: string, wanted: RegExp): void {
    if (!wanted.test(found)) this.violate(property, `"${found}" instead of ${wanted}`);
  }
}
