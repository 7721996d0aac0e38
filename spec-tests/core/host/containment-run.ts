import { deepEqual, equal, match, rejects, throws } from 'node:assert/strict';
import { messageOf } from '../../../core/base/errors.js';
import type { Steps } from '../../../core/base/turns.js';
import { ConfigText } from '../../../core/daemon/config/config-text.js';
import type { Environment } from '../../../core/daemon/config/environment.js';
import { thisHost } from '../../../core/daemon/config/host.js';
import { loadConfig } from '../../../core/daemon/config/load.js';
import { runningHost, startingHost } from '../../../core/daemon/config/running-host.js';
import { Inbox } from '../../../core/host/turns/inbox.js';
import { ServiceTurns, TurnScheduler, turnsOf } from '../../../core/host/turns/scheduler.js';
import { WorkLimit } from '../../../core/host/turns/work-limit.js';
import { Scheduler } from '../../../core/sdk/testing/scheduler.js';
import { VirtualClock } from '../../../core/sdk/testing/virtual-clock.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { notingPlugin, type NotingEngine } from './plugins.js';
import type { ServiceRunResult } from '../../system/sim/cluster-run.js';

export const BASE =
  'totem {\nversion: 2\ntransport: udpu\n}\nnodelist {\nnode {\nring0_addr: 10.0.0.1\nnodeid: 1\n}\n}\n';

function hostWith(userId: Environment['userId']): Environment {
  return { ...thisHost(), localAddresses: () => [{ address: '10.0.0.1', family: 4 }], userId };
}

async function configFor(user: string, host: Environment, line = '') {
  const text = `${BASE}access {\nuid: ${user} 5\nservices: cpg\n${line}\n}\nuidgid {\nuid: ${user}\n}\n`;
  const file = '/nonexistent/corosync.conf';
  return (await loadConfig(new ConfigText(Buffer.from(text), file).asSource(file), host)).config;
}

/** Loads the engine on one of two nodes, and resolves to its failure once the other serves again. */
async function failureOf(change: (engine: NotingEngine, clock: VirtualClock) => void): Promise<string> {
  const cluster = new MinimalCluster({ nodes: [1, 2], latencyMs: 50 });
  // The simulator would fail the run at the isolation.
  const observer = cluster['observer'];
  const problem = observer.problem.bind(observer);
  observer.problem = (property, text) => void (text.includes('all services waited') || problem(property, text));
  try {
    cluster.start();
    await cluster.formed(1, 2);
    const { host } = cluster.node(1);
    const { clock } = cluster['simulated'](1);
    host.load([{ plugin: notingPlugin('census', 57, {}, (engine) => change(engine, clock!)).plugin }]);
    await cluster.run(5000);
    await cluster.formed(1, 2);
    return host.service('census')!.failure ?? 'none';
  } finally {
    cluster.close();
  }
}

/** Each takes a second. */
function* steps(count: number, clock: VirtualClock): Steps {
  for (let at = 0; at < count; at++) yield clock.jump(1000);
}

/** The promises that an application's fault stays its own. Each throws if it is broken. */
export const CONTAINMENT: Readonly<Record<string, () => Promise<void>>> = {
  async 'a faulty grant grants nothing, warns, and stops no start'() {
    const host = startingHost(hostWith(async () => undefined));
    const { access, grantFaults } = await configFor('shop', host);
    deepEqual([access![0]!.uids, grantFaults?.length], [[5], 2]);
    const { services, read, write } = (await configFor('7', host, 'deny: a/')).access![0]!;
    deepEqual([services, read, write], [[], [], []]);
  },

  async 'a deleted user loses its grant, and stops no reload'() {
    const [known, unknown] = [hostWith(async () => 7), hostWith(async () => undefined)];
    const silent = hostWith(async (_name, fallback) => fallback);
    // Every /etc/passwd has this name.
    const before = await configFor('root', known);
    const { access, uidgid, grantFaults } = await configFor('root', runningHost(unknown, before));
    deepEqual([access![0]!.uids, uidgid.uids, grantFaults?.length], [[5], [], 2]);
    deepEqual((await configFor('root', runningHost(silent, before))).access, before.access);
    await rejects(configFor('shpo', runningHost(unknown, before)), /no such user/);
    const fromDirectory = await configFor('shop@ldap', known);
    await rejects(configFor('shop@ldap', runningHost(unknown, fromDirectory)), /name service does not answer/);
  },

  async 'an engine that does not finish its synchronization is isolated'() {
    match(await failureOf(({ sync }) => (sync.syncProcess = () => false)), /neither finished nor sent/);
  },

  async 'an engine whose steps do not end is isolated'() {
    const failure = failureOf(({ sync, context }, clock) => {
      const work = steps(100, clock);
      sync.syncInit = () => turnsOf(context).inOrder(work);
    });
    match(await failure, /steps have not ended/);
  },

  async 'long steps end only when the ring waits for them'() {
    const clock = new VirtualClock(new Scheduler(), 1);
    const turns = new ServiceTurns(new TurnScheduler(clock));
    const view = { synchronizing: false, featureLevel: 0, servicesOf: () => undefined };
    const [ignore, currentView] = [() => undefined, () => view];
    const inbox = new Inbox(turns, ignore, currentView, new WorkLimit(clock));
    const work = (seconds: number, isInTurns = true): void => {
      turns.inOrder(steps(seconds, clock));
      if (!isInTurns) inbox.finish();
      while (inbox.isBehind) turns.takeTurn();
    };
    turns.inOrder(steps(100, clock));
    while (clock.now() < 80_000) turns.takeTurn();
    view.synchronizing = true;
    while (inbox.isBehind) turns.takeTurn();
    work(25);
    equal(clock.now(), 125_000);
    throws(() => work(35), /within 30 s/);
    view.synchronizing = false;
    throws(() => work(35, false), /within 30 s/);
  },
};

export async function runContainment([property]: readonly string[]): Promise<ServiceRunResult> {
  return CONTAINMENT[property!]!().then(
    () => ({ violations: [] }),
    (error) => ({ violations: [{ property: property!, text: messageOf(error) }] }),
  );
}
