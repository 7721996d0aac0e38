import { expect } from 'chai';
import { Arbiter } from '../../interop/arbiter.js';
import { eventually } from '../../../support/wait.js';
import { APPLICATIONS, NAMES, UNITS, type Name } from './applications.js';
import { AMF, OUTSIDE_ADDRESS, type Manager } from './managers.js';
import { OUTSIDE_HOST, Rack } from './rack.js';

export const PATIENCE_MS = 120_000;
const INSTALLATION = `cd /mnt/spec-tests/system/workloads/rack && install server /usr/local/bin && install -D agent /usr/lib/ocf/resource.d/lab/site &&
  pg_conftool set listen_addresses '*' && pg_conftool set ssl off && rm -f /var/log/postgresql/* && systemctl daemon-reload`;

/** The results of a client's last requests, which are all alike. */
interface Streak {
  readonly isServed: boolean;
  readonly since: number;
  readonly last: number;
}

/** A cluster with fencing, three applications, and a client of each. Two nodes have a quorum device. */
export class Cluster extends Rack {
  readonly clients = new Map<Name, Streak>();
  private readonly witness = new Arbiter(OUTSIDE_HOST, 'ffsplit');

  constructor(
    readonly manager: Manager,
    size: 2 | 3,
  ) {
    super([1, 2, 3].slice(0, size));
  }

  override async start(): Promise<void> {
    await super.start(OUTSIDE_ADDRESS);
    for (const host of this.ids)
      for (const [name, text] of Object.entries(UNITS))
        await this.hosts.write(host, `/etc/systemd/system/${name}`, text);
    await this.onAll(INSTALLATION);
    if (this.manager === AMF && this.ids.length === 2) this.witness.start();
    await this.manager.setUp(this);
    const targets = NAMES.map((name) => `${name}:${APPLICATIONS[name].address}:${APPLICATIONS[name].port}`);
    this.follow(['client.mjs', ...targets], (name, result) => {
      const [streak, isServed, last] = [this.clients.get(name as Name), result === 'served', performance.now()];
      this.clients.set(name as Name, { isServed, since: streak?.isServed === isServed ? streak.since : last, last });
    });
    await this.whole();
  }

  /** Waits until each client has been served for this long from now on, without a failure. */
  async served(forMs = 1000): Promise<void> {
    const from = performance.now();
    const lasts = (one?: Streak): boolean => one?.isServed === true && one.last - Math.max(from, one.since) > forMs;
    for (const name of NAMES) await eventually(`answers of ${name}`, () => lasts(this.clients.get(name)), PATIENCE_MS);
  }

  /** Waits for all applications, and for all votes on all nodes. */
  async whole(): Promise<void> {
    await this.served();
    const wait = `until systemctl -q is-active choraled && ${this.manager.hasAllVotes}; do sleep 2; done`;
    for (const host of this.ids)
      await eventually(`all votes on n${host}`, () =>
        this.hosts.exec(host, `timeout 60 sh -c "${wait}"`).catch(() => false),
      );
  }

  /** The application's only host, and the ids of its main processes. */
  async placeOf(name: Name): Promise<{ host: number; pids: string }> {
    const found = await this.onAll(`echo ${APPLICATIONS[name].programs.map((one) => `$(pgrep -ox ${one})`).join(' ')}`);
    const places = found.map((pids, at) => ({ host: at + 1, pids: pids.trim() })).filter(({ pids }) => pids !== '');
    expect(places, `the copies of ${name}`).to.have.length(1);
    return places[0]!;
  }

  async moveTo(host: number, names = NAMES): Promise<void> {
    for (const name of names)
      if ((await this.placeOf(name)).host !== host) await this.hosts.exec(host, this.manager.move(name, host));
    await this.served();
  }

  /** The warnings of `status --check`, if that fails. */
  async warnings(host: number): Promise<string[]> {
    const text = await this.hosts.exec(host, 'text=$(chorale status --check 2>&1) || echo "$text"');
    return text.match(/^(!| {2}-) .*/gm) ?? [];
  }

  override async close(): Promise<void> {
    await this.witness.close();
    await super.close();
  }
}
