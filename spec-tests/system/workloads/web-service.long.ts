// @needs nginx pacemakerd /usr/lib/ocf/resource.d/heartbeat
import { expect } from 'chai';
import { needsLab } from '../interop/lab.js';
import { eventually } from '../../support/wait.js';
import { ChoraleManager, PacemakerManager, type Manager } from './web-service/managers.js';
import { HOSTS, Site, killNginx, type Outage } from './web-service/site.js';

const ROUNDS = 3;
const MANAGERS = { Chorale: ChoraleManager, Pacemaker: PacemakerManager };

type Outages = Record<'killedNginx' | 'relocation' | 'killedDaemon' | 'vanishedHost', Outage>;

describe("a floating address and Debian's nginx, with a client that keeps asking @alone", function () {
  this.timeout(300_000);
  needsLab(this);
  const results: Record<string, Outages[]> = { Chorale: [], Pacemaker: [] };
  let site: Site;

  /** Runs a scenario on fresh hosts. */
  async function withCluster<T extends Manager>(kind: new (site: Site) => T, run: (manager: T) => Promise<void>) {
    site = new Site();
    const manager = new kind(site);
    try {
      await manager.start(...HOSTS);
      await manager.settled();
      await run(manager);
      expect(site.mostHolders, 'hosts with the address').to.equal(1);
    } catch (error) {
      for (const { host, output } of manager.daemons) console.log(`The log of host ${host}:\n${output.text}`);
      throw error;
    } finally {
      await manager.close?.();
      await site.close();
    }
  }

  async function outagesOf(manager: Manager): Promise<Outages> {
    const victims: number[] = [];
    const killedNginx = await site.outage((host) => killNginx(host));
    await manager.settled();
    const relocation = await site.outage((host) => manager.relocate((host % HOSTS.length) + 1));
    await manager.settled();
    const killedDaemon = await site.outage((host) => {
      victims.push(host);
      manager.daemons[host - 1]!.signal('SIGKILL');
    });
    await manager.start(...victims);
    await manager.settled();
    const vanishedHost = await site.outage((host) => {
      victims.push(host);
      site.lab.forward(host, false);
    });
    expect(site.fenced).to.deep.equal(victims.map((host) => `n${host}`));
    return { killedNginx, relocation, killedDaemon, vanishedHost };
  }

  it('loses no answer to a new or an invalid resource, and restarts only a changed one', () =>
    withCluster(ChoraleManager, async (manager) => {
      const first = await site.answer();
      const addresses = (): string => manager.daemons[first.host - 1]!.exec('ip', '-o', 'address');
      const more = '<ip address="10.77.0.101/24"/>';
      manager.configure({ more: '<ip/>' });
      expect(await manager.command('reload').catch((error: Error) => error.message)).to.contain('<rm> is invalid');
      manager.configure({ more });
      await manager.command('reload');
      await eventually('the second address', () => addresses().includes('10.77.0.101'));
      await manager.settled();
      const last = await site.answer();
      expect(last.pid).to.equal(first.pid);
      expect(site.longestGap(first, last)).to.be.below(200);

      manager.configure({ more, script: '-renamed' });
      await site.outage(() => manager.command('reload'));
      expect((await site.answer()).host).to.equal(first.host);
      expect(site.additions).to.equal(1);
      expect(site.fenced).to.deep.equal([]);
    }));

  for (let round = 1; round <= ROUNDS; round++) {
    for (const [name, kind] of Object.entries(MANAGERS)) {
      it(`recovers with ${name}, round ${round}`, () =>
        withCluster<Manager>(kind, async (manager) => {
          results[name]!.push(await outagesOf(manager));
          console.log(name, JSON.stringify(results[name]!.at(-1)));
        }));
    }
  }

  it("takes over in a tenth of Pacemaker's time after a killed daemon, and in a fifth after a vanished host", () => {
    const median = (name: string, fault: keyof Outages): number =>
      results[name]!.map((outages) => outages[fault].takeover).sort((a, b) => a - b)[Math.floor(ROUNDS / 2)]!;
    expect(median('Chorale', 'killedDaemon')).to.be.below(median('Pacemaker', 'killedDaemon') / 10);
    expect(median('Chorale', 'vanishedHost')).to.be.below(median('Pacemaker', 'vanishedHost') / 5);
  });
});
