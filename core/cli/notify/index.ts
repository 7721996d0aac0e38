import { messageOf } from '../../base/errors.js';
import { printable } from '../../base/printable.js';
import { decodeText } from '../../base/text-encoding.js';
import type { ConnectOptions } from '../../client/connect.js';
import { loadNative } from '../../platform/native.js';
import { MAX_FILE_BYTES, readFileUpTo } from '../../platform/text/read-file.js';
import type { Threshold } from './condition-events.js';
import { lineOf, type Warn, type Target } from './events.js';
import { SyslogTarget } from './line-target.js';
import { ClusterWatch } from './watch.js';

/** The options of `chorale notify`; at least one destination must be given. */
export interface NotifyOptions {
  readonly print?: true;
  readonly log?: true;
  readonly snmp?: true;
  /** In net-snmp's syntax. */
  readonly manager?: string;
  readonly community?: string;
  readonly dbus?: true;
  /** URLs, or `@FILE` for a file that contains one. */
  readonly webhook?: readonly string[];
  readonly webhookSecretFile?: string;
  /** Host names are not resolved by reverse lookup. */
  readonly numeric?: true;
  readonly warnings?: Threshold;
}

export interface NotifyDependencies {
  readonly daemon: ConnectOptions;
  readonly print: (line: string) => void;
  readonly complain: Warn;
}

/** Forwards cluster events to the targets until it is aborted. */
export type Notifier = (signal: AbortSignal) => Promise<void>;

/** Validates the options and loads only the targets in use. Rejects with an Error that names the invalid option. */
export async function createNotifier(options: NotifyOptions, dependencies: NotifyDependencies): Promise<Notifier> {
  const { print, log, community = '', dbus, webhook: webhooks = [], webhookSecretFile: secretFile } = options;
  const { daemon, complain } = dependencies;
  const makers: (() => Target)[] = [];
  let clusterName = '';
  if (print) makers.push(() => ({ notify: (event) => dependencies.print(`[notice] ${printable(lineOf(event))}`) }));
  if (log || print) makers.push(() => new SyslogTarget(complain));
  if (options.snmp || options.manager !== undefined) {
    const { SnmpTarget, parseManager } = await import('./snmp/target.js');
    const manager = parseManager(options.manager ?? 'localhost');
    makers.push(() => new SnmpTarget(manager, community, complain));
  }
  if (webhooks.length > 0) {
    const { parseSecret, parseWebhook } = await import('./webhook/request.js');
    const { WebhookTarget } = await import('./webhook/target.js');
    const secret = secretFile === undefined ? undefined : fromFile(secretFile, parseSecret);
    for (const text of webhooks) {
      const url = text.startsWith('@')
        ? fromFile(text.slice(1), (word) => parseWebhook(word.trim()))
        : parseWebhook(text);
      makers.push(() => new WebhookTarget({ url, cluster: () => clusterName, complain, ...(secret && { secret }) }));
    }
  }
  if (dbus) {
    const { DbusTarget } = await import('./dbus/target.js');
    makers.push(() => new DbusTarget(complain));
  }
  return async (signal) => {
    const targets = makers.map((make) => make());
    let isReady = false;
    const watch = new ClusterWatch({
      daemon,
      warnings: options.warnings,
      names: !options.numeric,
      connections: print === true || log === true || dbus === true,
      notify: (event) => {
        for (const target of targets) target.notify(event);
      },
      connected: (cluster) => {
        clusterName = cluster;
        if (!isReady) loadNative().sdNotify('READY=1');
        isReady = true;
      },
      complain,
      signal,
    });
    await watch.run();
    await Promise.all(targets.map((target) => target.close?.()));
  };
}

function fromFile<T>(path: string, read: (text: string) => T): T {
  try {
    const text = decodeText(readFileUpTo(path, MAX_FILE_BYTES));
    if (text.includes('\ufffd')) throw new Error('it is not UTF-8; save it in that encoding');
    return read(text);
  } catch (error) {
    throw new Error(`${path} cannot be used: ${messageOf(error)}`, { cause: error });
  }
}
