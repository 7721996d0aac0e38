import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { attempt } from '../../../../base/errors.js';
import { filesIn, heldPath } from '../../../../platform/held-files.js';
import { plainJson } from '../../../../base/plain-json.js';
import type { OperationRequest } from '../../../../host/contract/plugin-monitoring.js';
import { exposition, EXPOSITION_TYPE, type Sample } from '../metrics/exposition.js';
import { EXPORTER_METRICS } from '../metrics/exporter-metrics.js';
import { NODE_METRICS } from '../metrics/node-metrics.js';
import { PROCESS_METRICS } from '../metrics/process-metrics.js';
import { REQUEST_METRICS, type AnswerCounts } from '../metrics/request-metrics.js';
import type { Daemon } from './daemon-port.js';
import { sharedAnswer, sharedSearches } from './shared-answer.js';

/** Minimum intervals between queries to the daemon, however many clients there are. */
const METRICS_MS = 250;
const CLUSTER_MS = 900;
const HEALTH_MS = 100;
/** The labels whose values come from applications: a queue's name, and the output of a workload. */
const PRIVATE_LABELS = ['queue', 'error'];

export interface Reply {
  readonly status: number;
  readonly type: string;
  readonly body: Buffer;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Route {
  readonly method: 'GET' | 'POST';
  /** Exempt from authorization and rate limits, because it reveals next to nothing about the cluster. */
  readonly isOpen: boolean;
  /** The reply for a reader who may not see the applications' names and data. Without it, such a reader is refused. */
  withoutNames?(): Promise<Reply>;
  /** Rejects if the daemon does not answer. */
  reply(body: string, from: string, query: URLSearchParams): Promise<Reply>;
}

const PAGE = fileURLToPath(new URL('../page/', import.meta.url));
const HTML = 'text/html; charset=utf-8';
const SCRIPT = 'text/javascript; charset=utf-8';
/** Path, file and content type of the page's static files. */
const FILES = [
  ['/', 'index.html', HTML],
  ['/page.css', 'page.css', 'text/css; charset=utf-8'],
  ['/icon.svg', 'icon.svg', 'image/svg+xml'],
  ...filesIn(PAGE).flatMap((file) => (file.endsWith('.js') ? [[`/${file}`, file, SCRIPT] as const] : [])),
] as const;

/** The paths that a plugin can have: `/SERVICE` and `/SERVICE.js`. */
const PLUGIN_PATH = /^\/[a-z][\w-]*(\.js)?$/;

export type RouteOf = (path: string) => Promise<Route | undefined>;

/** Finds the route of a path. The daemon's own paths take precedence over those of plugins. */
export function routesTo(daemon: Daemon, answers: AnswerCounts): RouteOf {
  const metricsWith = (isShown: (sample: Sample) => boolean) =>
    sharedAnswer(METRICS_MS, async () => {
      const snapshot = await daemon.ask('node', null);
      const own = [...NODE_METRICS, ...EXPORTER_METRICS, ...PROCESS_METRICS, ...REQUEST_METRICS];
      const sampled = own.map((one) => ({ ...one, samples: one.samples({ ...snapshot, answers }) }));
      const all = [...sampled, ...snapshot.pluginMetrics];
      const text = exposition(
        all.map((one) => ({ ...one, samples: () => one.samples.filter(isShown) })),
        null,
      );
      return { answer: reply(200, EXPOSITION_TYPE, text), costMs: snapshot.costMs };
    });
  const metrics = metricsWith(() => true);
  const cluster = sharedAnswer(CLUSTER_MS, async () => {
    const snapshot = await daemon.ask('cluster', null);
    return { answer: reply(200, 'application/json', plainJson(snapshot)), costMs: snapshot.costMs };
  });
  const lists = sharedSearches(CLUSTER_MS, async (search) => {
    const found = await daemon.ask('lists', search);
    return { answer: reply(200, 'application/json', plainJson({ search, lists: found.lists })), costMs: found.costMs };
  });
  const alive = sharedAnswer(HEALTH_MS, async () => {
    await daemon.ask('alive', null);
    return { answer: textReply(200, 'the daemon is running') };
  });
  const ready = sharedAnswer(HEALTH_MS, async () => {
    const reason = await daemon.ask('ready', null);
    return {
      answer: reason === undefined ? textReply(200, 'ready: on a ring, synchronized, quorate') : textReply(503, reason),
    };
  });
  const plugins = sharedAnswer(METRICS_MS, async () => ({ answer: await pluginRoutes(daemon) }));
  const own = new Map<string, Route>([
    ['/metrics', { ...get(false, metrics), withoutNames: metricsWith(isPublic) }],
    ['/cluster.json', get(false, cluster)],
    ['/lists.json', get(false, (_body, _from, query) => lists(query.get('search') ?? ''))],
    ['/healthz', get(true, alive)],
    ['/readyz', get(true, ready)],
    ...FILES.map(([path, file, type]): [string, Route] => {
      const page: Reply = { status: 200, type, body: readFileSync(heldPath(PAGE + file)) };
      return [path, get(true, () => Promise.resolve(page))];
    }),
  ]);
  return async (path) => own.get(path) ?? (PLUGIN_PATH.test(path) ? (await plugins()).get(path) : undefined);
}

function isPublic(sample: Sample): boolean {
  return typeof sample === 'number' || !PRIVATE_LABELS.some((label) => label in sample[0]);
}

async function pluginRoutes(daemon: Daemon): Promise<ReadonlyMap<string, Route>> {
  const routes = new Map<string, Route>();
  for (const { service, page, hasOperations } of await daemon.ask('plugins', null)) {
    if (hasOperations) {
      routes.set(`/${service}`, {
        method: 'POST',
        isOpen: false,
        reply: (body, from) => operate(daemon, service, body, from),
      });
    }
    if (page === undefined) continue;
    const script = await readPage(page).then(
      (body): Reply => ({ status: 200, type: SCRIPT, body }),
      () => textReply(500, `the script of ${service} cannot be read`),
    );
    routes.set(
      `/${service}.js`,
      get(true, () => Promise.resolve(script)),
    );
  }
  return routes;
}

async function readPage(url: string): Promise<Buffer> {
  return await readFile(heldPath(fileURLToPath(url)));
}

function get(isOpen: boolean, answer: Route['reply']): Route {
  return { method: 'GET', isOpen, reply: answer };
}

export function textReply(status: number, text: string, headers: Reply['headers'] = {}): Reply {
  return { ...reply(status, 'text/plain; charset=utf-8', `${text}\n`), headers };
}

function reply(status: number, type: string, text: string): Reply {
  return { status, type, body: Buffer.from(text) };
}

async function operate(daemon: Daemon, service: string, body: string, from: string): Promise<Reply> {
  const request = requestOf(body);
  if (request === undefined) return textReply(400, 'give {"operation": "...", "name": "..."}');
  try {
    await daemon.ask('operate', { service, request, from });
    return textReply(202, `${request.operation} of ${request.name} has begun`);
  } catch (error) {
    return textReply(409, (error as Error).message);
  }
}

function requestOf(body: string): OperationRequest | undefined {
  const request = attempt(() => JSON.parse(body) as OperationRequest | null);
  return typeof request?.operation === 'string' && typeof request.name === 'string' ? request : undefined;
}
