import type { ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { endOf, endProcess } from '../../../support/end-process.js';
import { Checker } from './checker.js';
import { DURABLE_STORES, MEMORY_STORES, only, type History } from './history.js';
import { programOf, type Host } from './host.js';

const CATCH_UP_S = Number(process.env['CATCH_UP_SECONDS'] ?? 30);
/** A slow link stands in for a large state. Half of the ballast is in the map, and half in a checkpoint. */
const BYTES_PER_SECOND = 2_000_000;
const BALLAST_BYTES = CATCH_UP_S * BYTES_PER_SECOND;
export const PATIENCE_MS = 60_000 + 2000 * CATCH_UP_S;

/** The clients on the hosts, and the state that makes a catch-up slow. */
export class Workloads {
  private readonly clients = new Map<number, ChildProcess>();
  private ballastVersion = 0;
  private throttled: Host | undefined;

  constructor(
    private readonly history: History,
    private readonly lastHost: number,
  ) {}

  startClient(host: Host): void {
    const client = host.spawn('client', [process.execPath, programOf('client'), this.history.file, `${this.lastHost}`]);
    this.clients.set(host.id, client);
    void endOf(client).then(() => {
      if (client.signalCode !== 'SIGKILL') this.history.add('error', host.id, { text: 'the client has failed' });
    });
  }

  async stopClients(): Promise<void> {
    await Promise.all([...this.clients.values()].map((client) => endProcess(client, 'SIGKILL')));
  }

  async storeBallast(host: Host): Promise<void> {
    await this.ballast(host, 'write', 'map', 'ckpt');
  }

  /** @param writer rewrites the map's ballast first, so that the host's own disk is of no use */
  async slowDown(host: Host, writer?: Host): Promise<void> {
    await this.endSlowdown();
    if (writer !== undefined) {
      this.ballastVersion++;
      await this.ballast(writer, 'write', 'map');
    }
    this.throttled = host;
    await host.throttle(BYTES_PER_SECOND);
  }

  async verifyBallast(hosts: readonly Host[]): Promise<void> {
    await this.endSlowdown();
    const stores = only(this.history.read(), 'allOff').length > 0 ? ['map'] : ['map', 'ckpt'];
    for (const host of hosts) await this.ballast(host, 'verify', ...stores);
  }

  /** Waits until each of these hosts has written and read every store again, and the lock and the application are on one of them. */
  async served(hosts: readonly number[]): Promise<void> {
    const since = Date.now();
    for (let missing; (missing = this.unserved(hosts, since)).length > 0; await sleep(500))
      expect(Date.now() - since, `the wait for ${missing.join(', ')}`).to.be.below(PATIENCE_MS);
  }

  check(): Checker {
    const pids = only(this.history.read(), 'component').map(({ pid }) => pid);
    const ended = pids.filter((pid) => !existsSync(`/proc/${pid}`));
    return new Checker(this.history.read(), (pid) => !ended.includes(pid));
  }

  private unserved(hosts: readonly number[], since: number): string[] {
    const events = this.history.read().filter(({ host }) => hosts.includes(host));
    const writes = only(events, 'written').filter(({ at }) => at > since);
    const reads = only(events, 'read').filter((read) => read.since > since);
    const missing = hosts.flatMap((host) =>
      [...DURABLE_STORES, ...MEMORY_STORES]
        .filter((store) => ![writes, reads].every((all) => all.some((one) => one.host === host && one.store === store)))
        .map((store) => `${store} on host ${host}`),
    );
    if (only(events, 'locked', 'unlocked').at(-1)?.kind !== 'locked') missing.push('the lock');
    for (const name of ['aware', 'plain']) {
      const last = only(events, 'component').findLast((one) => one.name === name && /active|released/.test(one.state));
      if (last?.state !== 'active' || !existsSync(`/proc/${last.pid}`)) missing.push(`the ${name} workload`);
    }
    return missing;
  }

  private async endSlowdown(): Promise<void> {
    const host = this.throttled;
    this.throttled = undefined;
    if (host === undefined) return;
    const bytes = await host.unthrottle();
    if (bytes < BALLAST_BYTES)
      this.history.add('error', host.id, { text: `has fetched only ${bytes} of ${BALLAST_BYTES} bytes so far` });
  }

  private ballast(host: Host, action: string, ...stores: string[]): Promise<string> {
    const words = [this.history.file, action, `${BALLAST_BYTES / 2}`, `${this.ballastVersion}`, ...stores];
    return host.run('ballast', programOf('ballast'), ...words);
  }
}
