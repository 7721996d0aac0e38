import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { needsReleases, releasedDaemon } from '../../system/released/builds.js';
import { LAST_REFUSED_RELEASE } from '../../system/released/releases.js';
import { PoweredCluster } from './powered-cluster.js';

/** A daemon that has ended is fenced at once, if at all. */
const QUIET_MS = 3000;

const { version, commit } = LAST_REFUSED_RELEASE;

describe(`fence: a pair of real daemons, of which one runs ${version}`, function () {
  this.timeout(300_000);
  needsReleases(commit);
  let cluster: PoweredCluster;

  afterEach(function () {
    if (this.currentTest?.state === 'failed') console.log(cluster.events, cluster.logs);
    return cluster.close();
  });

  for (const isOld of [false, true]) {
    it(`keeps the work on the ${isOld ? 'old' : 'upgraded'} node that serves, and fences only for a failure`, async () => {
      const old = releasedDaemon(commit);
      const [serving, other] = isOld ? [old, undefined] : [undefined, old];
      cluster = await PoweredCluster.make([1, 2]);
      for (const node of [1, 2]) cluster.start(node, serving);
      await cluster.agreesOn(() => 'member');
      await cluster.command(1, 'rgmanager', 'enable', 'web', 'n1');
      await cluster.runsOn(1);
      await cluster.stop(1);
      await cluster.runsOn(2);

      for (let attempt = 0; attempt < 2; attempt++)
        expect(await cluster.start(1, other).ended()).to.equal(isOld ? 20 : 255);
      await sleep(QUIET_MS);
      await cluster.agreesOn((node) => (node === 1 ? 'outside' : 'member'));
      await cluster.runsOn(2);
      expect(cluster.events).to.deep.equal([]);

      cluster.start(1, serving);
      await cluster.agreesOn(() => 'member');
      await cluster.hangUntilFenced(2);
      await cluster.runsOn(1);
      expect(cluster.events).to.deep.equal(['fenced n2']);
    });
  }

  it('fences nobody if both start together', async () => {
    cluster = await PoweredCluster.make([1, 2]);
    const [today] = [cluster.start(1), cluster.start(2, releasedDaemon(commit))];
    expect(await today.ended()).to.equal(20);
    await sleep(QUIET_MS);
    expect(cluster.events).to.deep.equal([]);
  });
});
