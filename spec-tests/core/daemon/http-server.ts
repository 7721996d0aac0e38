import { PassThrough } from 'node:stream';
import type { HttpConfig } from '../../../core/daemon/config/model.js';
import type { Daemon } from '../../../core/daemon/monitoring/http/thread/daemon-port.js';
import { HttpServer, type HttpTimes } from '../../../core/daemon/monitoring/http/thread/http-server.js';
import type { ThreadLogLine } from '../../../core/daemon/monitoring/http/http-service.js';
import type { ClusterSnapshot, PluginRoutes, QueryName } from '../../../core/daemon/monitoring/http/queries.js';
import { freePort } from '../../../core/platform/free-port.js';
import { monitoring } from '../../../plugins/amf/monitoring.js';
import { Lines } from '../cli/lines.js';
import { overview } from '../cli/overviews.js';
import type { ListView } from '../../../core/client/protocol/lists.js';
import { LISTS, clusterPicture } from './cluster-snapshots.js';

/** A daemon that answers what a test wants, and keeps what it was asked. */
export class FakeDaemon implements Daemon {
  readonly asked: [name: QueryName, question: unknown][] = [];
  notReady: string | undefined;
  /** Why it answers nothing. */
  failure: string | undefined;
  picture: ClusterSnapshot = clusterPicture();
  lists: readonly ListView[] = LISTS;
  plugins: PluginRoutes[] = [{ service: 'amf', page: monitoring.page!.href, hasOperations: true }];

  async ask(name: QueryName, question: unknown): Promise<never> {
    this.asked.push([name, question]);
    if (this.failure !== undefined) throw new Error(this.failure);
    const durations = { classes: [], count: 0, seconds: 0 };
    const answers: Record<QueryName, unknown> = {
      alive: null,
      isOperator: false,
      ready: this.notReady,
      node: { overview: overview(), durations, linkFailures: [], pluginMetrics: [], costMs: 0 },
      cluster: this.picture,
      lists: { lists: searched(this.lists, String(question)), costMs: 0 },
      plugins: this.plugins,
      operate: null,
    };
    return answers[name] as never;
  }

  count(name: QueryName): number {
    return this.asked.filter(([one]) => one === name).length;
  }
}

function searched(lists: readonly ListView[], search: string): ListView[] {
  return lists.map((list) => ({ ...list, rows: list.rows.filter(([name]) => (name as string).includes(search)) }));
}

export interface Served {
  readonly daemon: FakeDaemon;
  readonly front: HttpServer;
  readonly port: number;
  /** What it said, each with its severity in front. */
  readonly news: Lines;
}

/** Serves a daemon's answers on a loopback port. */
export async function serve(config: Partial<HttpConfig> = {}, times: HttpTimes = {}): Promise<Served> {
  const served = await prepare(config, times);
  await served.front.listen();
  return served;
}

/** The same, and does not listen yet. */
export async function prepare(config: Partial<HttpConfig> = {}, times: HttpTimes = {}): Promise<Served> {
  const port = await freePort(['127.0.0.1']);
  const daemon = new FakeDaemon();
  const said = new PassThrough();
  const say = ({ severity, text }: ThreadLogLine): boolean => said.write(`${severity} ${text}\n`);
  const front = new HttpServer({ host: '127.0.0.1', port, ...config }, daemon, say, times);
  return { daemon, front, port, news: new Lines(said) };
}
