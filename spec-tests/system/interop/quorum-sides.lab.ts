import { expect } from 'chai';
import { eventually } from '../../support/wait.js';
import { Lab, needsLab, type Daemon, type Kind } from './lab.js';
import { QuorumWatch } from './quorum-watch.js';

/** The laboratory's; consensus is 1.2 times that. */
const TOKEN_MS = 1000;
/** How long a node that is left behind may call itself quorate (core/totem/srp/surviving-members.ts). */
const BOUND_MS = 2.2 * TOKEN_MS;
/** For a loaded machine, and until Corosync's tool has written what it was told. Without the rule it takes 20 s. */
const SLACK_MS = 6000;

/** One node is left behind by the others and goes on hearing them, which may interrupt each of its synchronizations. */
describe('a node that is left behind', function () {
  this.timeout(180_000);
  needsLab(this);

  let lab: Lab;
  let watches: QuorumWatch[] = [];
  afterEach(() => {
    for (const watch of watches) watch.close();
    return lab?.close();
  });

  async function cluster(...kinds: Kind[]): Promise<void> {
    lab = new Lab({ nodes: 3, transport: 'udpu' });
    const daemons = lab.start(...kinds);
    await lab.oneRing();
    await follow(daemons);
  }

  async function follow(daemons: readonly Daemon[]): Promise<void> {
    for (const watch of watches) watch.close();
    watches = daemons.map((daemon) => new QuorumWatch(daemon));
    await Promise.all(watches.map((watch) => watch.told(true)));
  }

  /** One node has to lose quorum in time, and may not win it while the fault lasts; the others keep it. */
  async function leavesOneBehind(): Promise<void> {
    const from = performance.now();
    const left = await eventually('a node to lose quorum', () => watches.find((watch) => watch.quorate === false));
    expect(left.words.at(-1)!.at - from).to.be.below(BOUND_MS + SLACK_MS);
    const others = watches.filter((watch) => watch !== left);
    await Promise.all(others.map(({ daemon }) => daemon.on(others.map((watch) => watch.daemon.host))));
    expect(watches.filter(({ quorate }) => quorate)).to.deep.equal(others);
  }

  it('says at once that it lost quorum: 1 and 3 lose each other, and both reach 2; then nobody hears 3', async () => {
    await cluster('chorale', 'chorale', 'chorale');
    lab.split([1], [3]);
    await leavesOneBehind();
    lab.heal();
    await lab.oneRing();
    await follow(lab.daemons);
    lab.oneway(3, 1);
    lab.oneway(3, 2);
    await leavesOneBehind();
  });

  it('says so too when the others are Corosync nodes that do not hear it', async () => {
    await cluster('corosync', 'corosync', 'chorale');
    lab.oneway(3, 1);
    lab.oneway(3, 2);
    await leavesOneBehind();
  });
});
