import { existsSync } from 'node:fs';
import type { Worker } from 'node:worker_threads';
import { messageOf } from '../../../base/errors.js';
import type { Logger } from '../../../base/logger.js';
import { KeyFile } from '../../../platform/key-file.js';
import type { SatellitesConfig } from '../../../daemon/config/model.js';
import { readMaster } from '../../../daemon/config/satellite-keys.js';
import type { CapabilityUser } from '../../../host/contract/capabilities.js';
import type { PriorityControl } from '../../../platform/ordinary-priority.js';
import { RESTART_SECONDS, RestartingThread } from '../../../platform/restarting-thread.js';
import { sodiumCipher } from '../../../platform/sodium-cipher.js';
import { startThread } from '../../../daemon/loader/start-entry.js';
import type { SatelliteLinksPort, ServerOrder, ServerReport, ServerRules } from '../server/messages.js';
import type { EventPorts } from '../../../daemon/capabilities/event-ports.js';

const MAIN = new URL(import.meta.url.endsWith('.ts') ? './thread/main.ts' : './thread/main.js', import.meta.url);
const MEMORY = { maxOldGenerationSizeMb: 256, maxYoungGenerationSizeMb: 16 };

export type ThreadOrder = ServerOrder | { readonly kind: 'rules'; readonly rules: ServerRules };

/** Serves this node's satellites on a separate thread, so that thousands of connections and their encryption never delay the token. */
export class ServerThread {
  private rules: ServerRules;
  private readonly threads = new Set<RestartingThread>();

  /** Throws an Error that includes the remedy if the key cannot be used. */
  constructor(
    private readonly nodeId: number,
    private readonly config: SatellitesConfig,
    private readonly ports: EventPorts,
    private readonly native: PriorityControl,
    private readonly log: Logger,
  ) {
    this.rules = rulesOf(config);
  }

  /** Starts the thread of one engine instance. */
  open(user: CapabilityUser, listener: (report: ServerReport) => void): SatelliteLinksPort {
    const port = this.ports.open(user, 'a report of satellites', listener);
    const thread = new RestartingThread(
      this.native,
      () => this.createWorker().on('message', (report: ServerReport) => port.emit(report)),
      (error) => this.log.log('error', `satellites are not served for ${RESTART_SECONDS} s: ${messageOf(error)}`),
    );
    this.threads.add(thread);
    const order = (one: ThreadOrder): void => thread.worker?.postMessage(one);
    // The thread keeps running until its satellites have had time to switch parents, or the process exits.
    const close = (): void => {
      if (!this.threads.delete(thread)) return;
      port.close();
      thread.release();
      order({ kind: 'leave' });
    };
    user.onEnd(close);
    return { order, close };
  }

  /** Changes which satellites may connect. */
  setRules(rules: ServerRules): void {
    this.rules = rules;
    for (const { worker } of this.threads) worker?.postMessage({ kind: 'rules', rules } satisfies ThreadOrder);
  }

  private createWorker(): Worker {
    const { nodeId, rules, config } = this;
    const workerData = { nodeId, listen: { host: config.host, port: config.port }, rules };
    const worker = startThread(MAIN, { workerData, resourceLimits: MEMORY, name: 'satellites' });
    worker.unref();
    return worker;
  }
}

/** The server's admission rules. Throws if a master key is unusable. */
export function rulesOf({ keyFile, secondKeyFile, tailMiB, nodeIds, refused, limit }: SatellitesConfig): ServerRules {
  const master = readMaster(sodiumCipher, keyFile, 'satellites.keyfile');
  const second = secondKeyFile ?? [new KeyFile(keyFile).next].find(existsSync);
  const secondMaster = second && readMaster(sodiumCipher, second, 'satellites.second_keyfile');
  return { master, ...(secondMaster && { secondMaster }), nodeIds, refused, limit, tail: tailMiB * 2 ** 20 };
}
