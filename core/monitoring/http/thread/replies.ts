import { readFileSync } from 'node:fs';
import { plainJson } from '../../../base/plain-json.js';
import { exposition, EXPOSITION_TYPE } from '../metrics/exposition.js';
import { EXPORTER_METRICS } from '../metrics/exporter-metrics.js';
import { NODE_METRICS } from '../metrics/node-metrics.js';
import { PROCESS_METRICS } from '../metrics/process-metrics.js';
import type { AmfCommand } from '../questions.js';
import type { Daemon } from './daemon-port.js';
import { SharedAnswer } from './shared-answer.js';

/** Between two pictures of the daemon, however many ask. */
const METRICS_MS = 250;
const CLUSTER_MS = 900;
const HEALTH_MS = 100;

export interface Reply {
  readonly status: number;
  readonly type: string;
  readonly body: Buffer;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Something that can be asked for. */
export interface Route {
  readonly method: 'GET' | 'POST';
  /** Everybody may have it, as often as he likes: it says nothing of the cluster, or hardly anything. */
  readonly isOpen: boolean;
  /** Rejects where the daemon does not answer. */
  reply(body: string, from: string): Promise<Reply>;
}

const PAGE = new URL('../page/', import.meta.url);
const HTML = 'text/html; charset=utf-8';
const SCRIPT = 'text/javascript; charset=utf-8';
/** Path, file and type of each part of the page. */
const FILES = [
  ['/', 'index.html', HTML],
  ['/page.css', 'page.css', 'text/css; charset=utf-8'],
  ['/icon.svg', 'icon.svg', 'image/svg+xml'],
  ['/page.js', 'page.js', SCRIPT],
  ['/amf.js', 'amf.js', SCRIPT],
  ['/elements.js', 'elements.js', SCRIPT],
  ['/link-faults.js', 'link-faults.js', SCRIPT],
  ['/parts.js', 'parts.js', SCRIPT],
  ['/timeline.js', 'timeline.js', SCRIPT],
  ['/words.js', 'words.js', SCRIPT],
] as const;

/** What is served, by path. */
export function routesTo(daemon: Daemon): ReadonlyMap<string, Route> {
  const metrics = new SharedAnswer(METRICS_MS, async () => {
    const picture = await daemon.ask('node', null);
    const text = exposition([...NODE_METRICS, ...EXPORTER_METRICS, ...PROCESS_METRICS], picture);
    return { answer: reply(200, EXPOSITION_TYPE, text), costMs: picture.costMs };
  });
  const cluster = new SharedAnswer(CLUSTER_MS, async () => {
    const picture = await daemon.ask('cluster', null);
    return { answer: reply(200, 'application/json', plainJson(picture)), costMs: picture.costMs };
  });
  const alive = new SharedAnswer(HEALTH_MS, async () => {
    await daemon.ask('alive', null);
    return { answer: textReply(200, 'the daemon runs') };
  });
  const ready = new SharedAnswer(HEALTH_MS, async () => {
    const reason = await daemon.ask('ready', null);
    return {
      answer: reason === undefined ? textReply(200, 'ready: on a ring, synchronized, quorate') : textReply(503, reason),
    };
  });
  const get = (isOpen: boolean, answer: () => Promise<Reply>): Route => ({ method: 'GET', isOpen, reply: answer });
  return new Map<string, Route>([
    ['/metrics', get(false, () => metrics.get())],
    ['/cluster.json', get(false, () => cluster.get())],
    ['/healthz', get(true, () => alive.get())],
    ['/readyz', get(true, () => ready.get())],
    ['/amf', { method: 'POST', isOpen: false, reply: (body, from) => operate(daemon, body, from) }],
    ...FILES.map(([path, file, type]): [string, Route] => {
      const page: Reply = { status: 200, type, body: readFileSync(new URL(file, PAGE)) };
      return [path, get(true, () => Promise.resolve(page))];
    }),
  ]);
}

export function textReply(status: number, text: string, headers: Reply['headers'] = {}): Reply {
  return { ...reply(status, 'text/plain; charset=utf-8', `${text}\n`), headers };
}

function reply(status: number, type: string, text: string): Reply {
  return { status, type, body: Buffer.from(text) };
}

async function operate(daemon: Daemon, body: string, from: string): Promise<Reply> {
  const command = commandOf(body);
  if (command === undefined) return textReply(400, 'give {"operation": "LOCK", "name": "safSu=..."}');
  try {
    await daemon.ask('operate', { ...command, from });
    return textReply(202, `${command.operation} of ${command.name} has begun`);
  } catch (error) {
    return textReply(409, (error as Error).message);
  }
}

function commandOf(body: string): Omit<AmfCommand, 'from'> | undefined {
  try {
    const { operation, name } = JSON.parse(body) as Partial<AmfCommand>;
    return typeof operation === 'string' && typeof name === 'string' ? { operation, name } : undefined;
  } catch {
    return undefined;
  }
}
