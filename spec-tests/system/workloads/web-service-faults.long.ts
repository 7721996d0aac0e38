// @needs nginx fence_dummy curl fuser /usr/lib/ocf/resource.d/heartbeat
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { Random } from '../../../core/sdk/testing/random.js';
import { needsLab } from '../interop/lab.js';
import { eventually } from '../../support/wait.js';
import { HOSTS, killNginx } from './web-service/site.js';
import { SERVICE_NETWORK, WatchedSite } from './web-service/watched-site.js';
import { RUN_SEED } from '../../support/effort.js';

const ROUNDS = Number(process.env['FAULTS_ROUNDS'] ?? 50);

interface Fault {
  /** The host cannot run the service until the repair. */
  readonly disables?: true;
  apply(site: WatchedSite, host: number, random: Random): unknown;
}

const otherThan = (host: number, random: Random): number => random.pick(HOSTS.filter((one) => one !== host));

function nextAddress({ definition }: WatchedSite): string {
  return definition.address.replace(/\d$/, (digit) => `${(Number(digit) + 1) % 10}`);
}

const FAULTS: Readonly<Record<string, Fault>> = {
  'a killed daemon': { disables: true, apply: (site, host) => site.daemon(host).kill() },
  'a killed daemon that restarts at once': {
    async apply(site, host) {
      await site.daemon(host).kill();
      site.start(host);
    },
  },
  'a power failure': { disables: true, apply: (site, host) => site.powerOff(host) },
  'a killed nginx': { apply: (_site, host) => killNginx(host) },
  'a shutdown': { disables: true, apply: (site, host) => site.daemon(host).stop() },
  'a reload with another address': {
    apply(site, host, random) {
      site.configure({ address: nextAddress(site), postFailDelay: random.pick([0, 8]) });
      return site.command(host, 'reload');
    },
  },
  'a pulled ring cable': { disables: true, apply: (site, host) => site.lab.cut(host, 0) },
  'a short outage of the ring': { apply: (site, host, random) => site.lab.block([host], 1000 + random.below(8000)) },
  'a pulled service cable': { disables: true, apply: (site, host) => site.lab.cut(host, SERVICE_NETWORK) },
  'a service interface that is set down': { disables: true, apply: (site, host) => site.setServiceLink(host, 'down') },
};

/** Each brings the cluster into a situation, and gives the host for the fault. */
const TARGETS: Readonly<Record<string, (site: WatchedSite, owner: number, random: Random) => Promise<number>>> = {
  'on the owner': async (_site, owner) => owner,
  'on a standby': async (_site, owner, random) => otherThan(owner, random),
  'during a start': async (site, owner, random) => {
    const count = site.starts.length;
    relocate(site, owner, random);
    const host = await eventually('a start', () => site.starts[count]);
    await sleep(random.below(800));
    return host;
  },
  'during a stop': async (site, owner, random) => {
    const { output } = site.daemon(owner);
    const { count } = output;
    relocate(site, owner, random);
    await output.find(/stopping/i, count, `n${owner}`);
    await sleep(random.below(500));
    return owner;
  },
};

function relocate(site: WatchedSite, owner: number, random: Random): void {
  // The fault may make it fail.
  site.command(owner, 'rgmanager', 'relocate', 'web', `n${otherThan(owner, random)}`).catch(() => undefined);
}

/** Every combination occurs once before any is repeated. */
function* combinations(random: Random): Generator<readonly [fault: string, target: string], never> {
  for (;;) {
    const left = Object.keys(FAULTS).flatMap((fault) => Object.keys(TARGETS).map((target) => [fault, target] as const));
    while (left.length > 0) yield left.splice(random.below(left.length), 1)[0]!;
  }
}

describe(`a floating address and Debian's nginx under faults, with CHORALE_SEED=${RUN_SEED}`, function () {
  this.timeout(400_000);
  needsLab(this);
  let site: WatchedSite | undefined;

  async function close(): Promise<void> {
    await site?.close();
    site = undefined;
  }
  after(close);

  const order = combinations(new Random(RUN_SEED, 'order'));
  for (let round = 1; round <= ROUNDS; round++) {
    const [fault, target] = order.next().value;
    it(`run exactly once after round ${round}: ${fault} ${target}`, async () => {
      const random = new Random(RUN_SEED, `round ${round}`);
      const isNew = site === undefined;
      const current = (site ??= new WatchedSite());
      try {
        if (isNew) await repair(current);
        const host = await TARGETS[target]!(current, await oneCopy(current), random);
        await FAULTS[fault]!.apply(current, host, random);
        await oneCopy(current, FAULTS[fault]!.disables && host);
        await sleep(random.below(3000));
        await repair(current);
        await oneCopy(current);
      } catch (error) {
        for (const host of HOSTS) console.log(`n${host}:\n${current.daemon(host).output.since(-40).join('\n')}`);
        // The next round gets fresh hosts.
        await close();
        throw error;
      }
    });
  }
});

/** Waits until one host serves, and returns it. */
function oneCopy(site: WatchedSite, except?: number): Promise<number> {
  return eventually('one copy', async () => {
    const host = await site.server();
    expect(site.doubles, site.doubles.join('; ')).to.have.length(0);
    return host !== except && host;
  });
}

/** Mends the links and starts the hosts, without any command that changes the service. */
async function repair(site: WatchedSite): Promise<void> {
  for (const host of HOSTS) {
    for (const network of [0, SERVICE_NETWORK]) site.lab.mend(host, network);
    await site.setServiceLink(host, 'up');
  }
  let report = '';
  const isWhole = async (): Promise<boolean> => {
    // A host may still be fenced for the fault.
    for (const host of HOSTS.filter((one) => !site.daemon(one).running)) {
      const daemon = site.daemon(host);
      if (daemon.output.count > 0) expect(await daemon.ended(), `the exit code of n${host}`).to.be.oneOf([0, null]);
      site.start(host);
    }
    for (const host of HOSTS) if ((await site.daemon(host).membership())?.members.length !== HOSTS.length) return false;
    try {
      // Both fail while there is a warning.
      await site.command(1, 'fence', 'status');
      await site.command(1, 'rgmanager', 'status', 'web');
      return HOSTS.every((host) => site.daemon(host).running);
    } catch (error) {
      report = (error as { stdout: string }).stdout;
      return false;
    }
  };
  await eventually('a whole cluster without warnings', isWhole, 120_000).catch((error: Error) => {
    throw new Error(`${error.message}\n${report}`);
  });
}
