import { deepEqual, equal, ok, rejects, throws } from 'node:assert/strict';
import type { Plugin } from 'chorale/sdk';
import { acceptLoss } from '../../../core/daemon/accept-loss.js';
import { keepingStates, statesToKeep } from '../../../core/host/loading/restart-state.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { notingPlugin } from '../host/plugins.js';
import { Tags, openHandle, tagsPlugin, type Handle } from '../features/satellites/user-plugins.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { range } from '../../support/effort.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { UnleasedCluster } from '../../support/sim/unleased-cluster.js';

/** Three nodes whose state has the tag `a`. With an even seed the engine requires quorum. */
class ExceptionsRun extends ClusterRun {
  readonly nodeIds = [1, 2, 3];
  readonly cluster: SimulatedCluster;
  readonly random: Random;
  readonly corrected: Plugin;
  readonly requiresQuorum: boolean;
  fails: (hook: string, nodeId: number) => boolean = () => false;

  constructor(
    seed: number,
    private readonly scenario: (run: ExceptionsRun) => Promise<void>,
  ) {
    super();
    const requireQuorum = (this.requiresQuorum = seed % 2 === 0);
    this.random = new Random(seed, 'exceptions');
    this.corrected = tagsPlugin({ requireQuorum });
    this.cluster = new (requireQuorum ? UnleasedCluster : MinimalCluster)({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      plugins: () => [tagsPlugin({ requireQuorum, fails: (hook, nodeId) => this.fails(hook, nodeId) })],
      stepsPerTurn: (nodeId) => 7 * nodeId,
    });
    // A handler that throws on one node makes that node's copy differ.
    this.cluster.copyChecks.isMuted = true;
    // The simulator would fail the run at the first exception.
    const observer = this.cluster['observer'];
    const problem = observer.problem.bind(observer);
    observer.problem = (property, text) =>
      void (/a bug in|'trim'|failed while it sent/.test(text) || problem(property, text));
  }

  get failed(): number[] {
    return this.nodeIds.filter((node) => this.cluster.node(node).host.service('tags')!.state === 'failed');
  }

  open(node: number): Promise<Handle> {
    return this.cluster.settled(openHandle('tags', this.cluster.program(node)));
  }

  async add(node: number, tag: string, ttlMs?: number): Promise<void> {
    await this.cluster.settled((await this.open(node)).perform(Tags.add, { tag, ...(ttlMs && { ttlMs }) }));
  }

  async list(node: number): Promise<string[]> {
    return this.cluster.settled((await this.open(node)).perform(Tags.list, {}));
  }

  async expectTags(tags: string[], nodes = this.nodeIds): Promise<void> {
    await this.cluster.run(100);
    for (const node of nodes) deepEqual(await this.list(node), tags);
  }

  /** A request whose bug shows later, outside its handler, on all nodes that run the engine. */
  async poison(node: number): Promise<void> {
    await this.add(node, 'poison', 100);
    await this.cluster.run(3000);
  }

  /** As `chorale plugin restart`, at one moment on these nodes. */
  async restart(nodes: readonly number[], plugin?: Plugin, keepsState?: boolean): Promise<void> {
    for (const node of nodes) {
      const { host } = this.cluster.node(node);
      keepingStates(host, statesToKeep(host, 'tags', keepsState), () => host.restart('tags', plugin));
    }
    await this.cluster.run(3000);
  }

  protected async go(): Promise<void> {
    this.cluster.start();
    await this.cluster.formed(...this.nodeIds);
    await this.add(1, 'a');
    await this.cluster.run(100);
    await this.scenario(this);
  }
}

/** The promises for exceptions in a user's ReplicatedEngine. Each throws if it is broken. */
export const EXCEPTIONS: Readonly<Record<string, (run: ExceptionsRun) => Promise<void>>> = {
  async 'a bad request fails only its own call'(run) {
    const { cluster, random } = run;
    const handles = [await run.open(1), await run.open(2)];
    // Above 500 records, a restarted engine fetches the state while the others serve.
    const tags = range(0, random.pick([1, 1, 510])).map(String);
    await cluster.settled(Promise.all(tags.map((tag) => handles[0]!.perform(Tags.add, { tag }))));
    const calls = [];
    for (const round of range(0, 30)) {
      if (round === 10) cluster.node(3).host.restart('tags');
      const operation = random.pick([Tags.add, Tags.addInSteps]);
      const bad = rejects(random.pick(handles).perform(operation, {}), /ERR_FAILED_OPERATION.*has thrown/);
      calls.push(
        Promise.all([bad, random.pick(handles).perform(operation, { tag: `r${round}` })]).then(() => '', String),
      );
      tags.push(`r${round}`);
      await cluster.run(random.between(0, 3));
    }
    equal((await cluster.settled(Promise.all(calls))).join(''), '');
    await run.expectTags(['a', ...tags].sort());
  },

  async 'a node whose handler alone has thrown is isolated before it answers'(run) {
    run.fails = (hook, node) => hook === 'add' && node === 2;
    await rejects(run.add(2, 'b'), /ERR_LIBRARY/);
    await run.cluster.run(3000);
    deepEqual(run.failed, [2]);
    await run.restart([2]);
    await run.expectTags(['a', 'b']);
  },

  async 'the states stay equal if the ring changes right after an exception'(run) {
    const { cluster } = run;
    const { clock } = cluster.program(2);
    run.fails = (hook, node) => {
      if (hook === 'add' && node === 2) clock.timer(() => cluster.crash(3)).start(0);
      return hook === 'add' && node === 2;
    };
    await run.add(1, 'b').catch(() => undefined);
    await cluster.run(5000);
    if (!cluster.node(2).host.service('tags')!.running) await run.restart([2]);
    await run.expectTags(['a', 'b'], [1, 2]);
  },

  async 'restarts after a failure on all nodes keep the state and its deadlines, and revive nothing'(run) {
    await run.add(1, 'b');
    await run.add(1, 'c', 15_000);
    await run.poison(1);
    deepEqual(run.failed, run.nodeIds);
    await run.restart([2, 3]);
    await run.cluster.settled((await run.open(2)).perform(Tags.remove, 'b'));
    await run.restart([1]);
    await run.expectTags(['a', 'c']);
    await run.cluster.run(10_000);
    await run.expectTags(['a']);
  },

  async 'a node that has started empty does not replace a kept state'(run) {
    await run.poison(1);
    await run.restart([2, 3], undefined, false);
    // An engine that requires quorum waits for the state of node 1.
    if (run.requiresQuorum) await run.cluster.settled(acceptLoss(run.cluster.node(2).host, 'tags'));
    for (let calls = 0; calls < 20; calls++) await run.add(3, 'b');
    await run.restart([2]);
    await run.restart([1]);
    await run.expectTags(['a', 'b']);
  },

  async 'a restart that would lose the latest state is refused'(run) {
    const senders: number[] = [];
    run.fails = (hook, node) => hook === 'snapshot' && senders.push(node) > 0;
    // Each holder fails when it has to send the state to node 1.
    await run.restart([1]);
    deepEqual(run.failed, run.nodeIds);
    const holder = senders.at(-1)!;
    const others = run.nodeIds.filter((node) => node !== holder);
    for (const node of others) await rejects(run.restart([node]), new RegExp(`would empty.*last on node ${holder}`));
    await run.restart([holder]);
    ok(run.failed.includes(holder));
    for (const node of [holder, ...others]) await run.restart([node], run.corrected);
    await run.expectTags(['a']);
  },

  async 'the last copy of a low-level engine is not restarted without a refusal'({ cluster }) {
    const hosts = [1, 2].map((node) => cluster.node(node).host);
    for (const host of hosts) host.load([{ plugin: notingPlugin('census', 57).plugin }]);
    await cluster.run(3000);
    for (const host of hosts) {
      deepEqual(statesToKeep(hosts[0]!, 'census'), []);
      host.service('census')!.runCallback('a timer', () => ok(false, 'a bug in a timer'));
      await cluster.run(3000);
    }
    throws(() => statesToKeep(hosts[0]!, 'census'), /would empty.*--discard-state/);
  },
};

export function runExceptions(seed: number, [property]: readonly string[]): Promise<ServiceRunResult> {
  return new ExceptionsRun(seed, EXCEPTIONS[property!]!).play(property!);
}
