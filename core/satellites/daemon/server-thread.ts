import { Worker } from 'node:worker_threads';
import { messageOf } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import { rulesOf } from '../../config/satellite-keys.js';
import type { SatellitesConfig } from '../../config/model.js';
import type { CapabilityUser } from '../../host/capabilities.js';
import type { NativeAddon } from '../../platform/native.js';
import { atOrdinaryPriority } from '../../platform/ordinary-priority.js';
import { systemCipher } from '../../platform/system-cipher.js';
import type { SatelliteLinks, SatelliteLinksPort, ServerOrder, ServerReport, ServerRules } from '../server/messages.js';
import type { EventPort, EventPorts } from '../../daemon/capabilities/event-ports.js';

const MAIN = new URL(import.meta.url.endsWith('.ts') ? './thread/main.ts' : './thread/main.js', import.meta.url);
const MEMORY = { maxOldGenerationSizeMb: 256, maxYoungGenerationSizeMb: 16 };
/** Delay before a failed thread is restarted. */
const RESTART_MS = 5000;

export type ThreadOrder = ServerOrder | { readonly kind: 'rules'; readonly rules: ServerRules };

/** Serves this node's satellites on a separate thread, so that thousands of connections and their encryption never delay the token. */
export class ServerThread {
  private rules: ServerRules;
  private readonly open = new Set<ServerRun>();

  /** Throws an Error that includes the remedy if the key cannot be used. */
  constructor(
    private readonly nodeId: number,
    private readonly config: SatellitesConfig,
    private readonly ports: EventPorts,
    private readonly native: Pick<NativeAddon, 'setChildrenOrdinary'>,
    private readonly log: Logger,
  ) {
    this.rules = rulesOf(systemCipher(), config);
  }

  /** The capability that an engine gets. */
  linksOf(user: CapabilityUser): SatelliteLinks {
    return {
      open: (listener) => {
        const port = this.ports.open<ServerReport>(user, 'a report of satellites', listener);
        const run = new ServerRun(port, () => this.thread(), this.log);
        this.open.add(run);
        user.onEnd(() => {
          run.close();
          this.open.delete(run);
        });
        return run;
      },
    };
  }

  /** Changes which satellites may connect. */
  setRules(rules: ServerRules): void {
    this.rules = rules;
    for (const run of this.open) run.order({ kind: 'rules', rules });
  }

  private thread(): Worker {
    const { nodeId, rules, config, native } = this;
    const listen = { host: config.host, port: config.port };
    return atOrdinaryPriority(native, () => {
      return new Worker(MAIN, {
        workerData: { nodeId, listen, rules },
        resourceLimits: MEMORY,
        name: 'satellites',
      });
    });
  }
}

/** The thread of one engine instance, restarted if it dies. */
class ServerRun implements SatelliteLinksPort {
  private thread: Worker | undefined;
  private restart: NodeJS.Timeout | undefined;
  private isClosed = false;

  constructor(
    private readonly port: EventPort<ServerReport>,
    private readonly make: () => Worker,
    private readonly log: Logger,
  ) {
    this.begin();
  }

  order(order: ThreadOrder): void {
    this.thread?.postMessage(order);
  }

  /** The thread keeps running until its satellites have had time to switch parents, or the process exits. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.port.close();
    clearTimeout(this.restart);
    this.order({ kind: 'leave' });
  }

  private begin(): void {
    try {
      const thread = this.make();
      this.thread = thread;
      thread.unref();
      thread.on('message', (report: ServerReport) => this.port.emit(report));
      thread.on('error', (error) => this.failed(error));
      thread.on('exit', () => this.ended());
    } catch (error) {
      this.failed(error);
      this.ended();
    }
  }

  private failed(error: unknown): void {
    this.log.log('error', `satellites are not served for ${RESTART_MS / 1000} s: ${messageOf(error)}`);
  }

  private ended(): void {
    this.thread = undefined;
    if (!this.isClosed) this.restart = setTimeout(() => this.begin(), RESTART_MS).unref();
  }
}
