import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { B_01_01 } from 'chorale/sdk';
import { AmfLibrary, type Amf, type AmfTree } from '../../../plugins/amf/index.js';
import { programFile } from '../../support/program-file.js';
import { eventually } from '../../support/wait.js';
import { clientsOf } from './flood.js';
import { Lab, needsLab, type Daemon } from './lab.js';

/** Somebody was active, from his first sign until his last. */
interface Life {
  readonly host: number;
  readonly pid: number;
  readonly from: number;
  to: number;
}

/** Longer than the suite takes. */
const FLOOD_SECONDS = 120;

/** Applications in real daemons on three hosts, through the deaths of everything. What they do is seen from outside. */
export function amfFailover(this: Mocha.Suite, isSaturated: boolean): void {
  this.timeout(180_000);
  needsLab(this);
  const folder = mkdtempSync(join(tmpdir(), 'chorale-amf-'));
  const file = join(folder, 'beats');
  let lab: Lab;
  let daemons: Daemon[];

  const amfOn = (host: number): Promise<Amf> =>
    new AmfLibrary({ path: daemons[host - 1]!.socket }, undefined).initialize({}, B_01_01, { dispatch: 'automatic' });

  /** The components' active periods, in order. Throws if two overlap. */
  const lives = (): Life[] => {
    const all: Life[] = [];
    const lines = readFileSync(file, 'utf8').trim().split('\n');
    const beats = lines
      .map((line) => line.split(' '))
      .map(([at, host, pid]) => [Number(at), Number(host!.slice(1)), Number(pid)] as const);
    for (const [at, host, pid] of beats.sort(([a], [b]) => a - b)) {
      const last = all.at(-1);
      if (last?.pid === pid && last.host === host) last.to = at;
      else {
        const earlier = all.find((life) => life.pid === pid && life.host === host);
        expect(earlier, `host ${host} works while host ${last?.host} does`).to.equal(undefined);
        all.push({ host, pid, from: at, to: at });
      }
    }
    return all;
  };

  const isWhole = async (amf: Amf): Promise<boolean> => {
    const { applications = [] } = (await amf.tree()) as AmfTree;
    const units = applications.flatMap(({ groups }) => groups.flatMap((group) => group.units));
    const instances = applications.flatMap((one) => one.instances);
    return (
      units.every(({ readiness }) => readiness === 'IN_SERVICE') &&
      instances.every(({ assignment }) => assignment === 'FULLY_ASSIGNED')
    );
  };

  /** Something ends who is active. Milliseconds until another one is, which stands in the test's title too. */
  const outage = async (test: Mocha.Context, strike: (active: Life) => void): Promise<number> => {
    const active = lives().at(-1)!;
    strike(active);
    const next = await eventually('another one to be active', () => {
      const last = lives().at(-1)!;
      return last.pid !== active.pid && last;
    });
    const gap = next.from - lives().find(({ pid }) => pid === active.pid)!.to;
    test.test!.title += `: ${Math.round(gap)} ms without`;
    return gap;
  };

  before(async () => {
    lab = new Lab({ nodes: 3, transport: 'udpu', token: 'default', services: ['chorale/amf'], clientsOutside: true });
    daemons = lab.start('chorale', 'chorale', 'chorale');
    await lab.oneRing();
    const command = [process.execPath, ...programFile(fileURLToPath(new URL('./amf-beater.ts', import.meta.url)))];
    const configuration = {
      applications: {
        beats: {
          nodes: ['n1', 'n2', 'n3'],
          components: { beater: { category: 'sa_aware', instantiate: command, recovery: 'component_failover' } },
          instances: { beat: { work: { beat: { type: 'beater', attributes: { file: [file] } } } } },
        },
      },
    };
    const amf = await amfOn(1);
    await amf.load(JSON.stringify(configuration), 'beats.json');
    await eventually('all to be assigned', () => isWhole(amf));
    await amf.finalize();
    if (!isSaturated) return;
    for (const client of await clientsOf(daemons, 'load')) {
      client.say('quiet');
      client.say(`flood 1000 ${FLOOD_SECONDS}`);
    }
  });
  after(async () => {
    await lab?.close();
    rmSync(folder, { recursive: true });
  });

  it('a component is killed', async function () {
    expect(await outage(this, ({ pid }) => process.kill(pid, 'SIGKILL'))).to.be.below(1000);
  });

  it('a daemon is killed, and its components with it', async function () {
    const { host } = lives().at(-1)!;
    const gap = await outage(this, () => daemons[host - 1]!.signal('SIGKILL'));
    expect(gap).to.be.below(1500);
    await daemons[host - 1]!.ended();
    daemons[host - 1]!.start();
    await lab.oneRing();
    const amf = await amfOn(host);
    await eventually('the node to be used again', () => isWhole(amf));
    await amf.finalize();
  });

  it('a cable is cut: who is cut off ends before another one begins', async function () {
    const { host, pid } = lives().at(-1)!;
    const gap = await outage(this, () => lab.forward(host, false));
    // The others wait for the holder lease of that node, which outlasts the token timeout.
    expect(gap).to.be.within(0, 6000);
    lab.forward(host, true);
    await lab.oneRing();
    const amf = await amfOn(host);
    await eventually('the node to be used again', () => isWhole(amf));
    await amf.finalize();
    expect(lives().filter((life) => life.pid === pid)).to.have.length(1);
  });
}
