import { expect } from 'chai';
import { B_01_01, DispatchFlags, SA_TIME_END } from 'chorale/sdk';
import type { ServiceConnection } from '../../../core/client/protocol/service-connection.js';
import { EPISODES, runLckLease } from './lck-lease-run.js';
import { libraries } from '../ais/libraries.js';
import { CREATE, EX, LckCluster } from './cluster.js';

/** The holder lease, for the libraries of both languages. */
export function leaseTests(seeds: readonly number[]): void {
  for (const episode of EPISODES) {
    for (const seed of seeds) {
      it(`keeps its promises to a holder when ${episode} (seed ${seed})`, async () => {
        expect((await runLckLease(seed, episode)).violations).to.deep.equal([]);
      });
    }
  }

  it('refuses a grant that arrives after its lease', async () => {
    const all = await LckCluster.of([1, 2]);
    const program = all.ais.cluster.program(1);
    let connection!: ServiceConnection;
    const connect = async (service: string) => (connection = await program.connect(service));
    const lck = await all.ais.settled(libraries.lck({ ...program, connect }).initialize({}, B_01_01));
    const resource = await all.ais.settled(lck.resourceOpen('R', CREATE, SA_TIME_END));
    connection.pauseEvents();
    const late = await all.waiting(resource, EX);
    all.ais.cluster.pause(1);
    await all.granted(await (await all.process(2)).open(), EX, 0, SA_TIME_END);
    connection.resumeEvents();
    await all.ais.quiet(600);
    expect(late.outcome).to.equal('LIBRARY');
  });

  it('does not dispatch a grant after its lease', async () => {
    const all = await LckCluster.of([1, 2]);
    const late = await all.process(1, { dispatch: 'manual' });
    (await late.open()).lockAsync(1n, EX, 0, 0n);
    await all.ais.quiet();
    all.ais.cluster.pause(1);
    await all.granted(await (await all.process(2)).open(), EX, 0, SA_TIME_END);
    expect(await all.ais.outcome(() => late.lck.dispatch(DispatchFlags.ALL))).to.equal('LIBRARY');
    expect(late.log).not.to.include('grant 1 GRANTED');
  });

  it('has no lease after the last unlock', async () => {
    const all = await LckCluster.of([1, 2]);
    const process = await all.process(1);
    await process.unlock(await all.granted(await process.open(), EX));
    await all.ais.quiet(1000);
    all.ais.cluster.pause(1);
    await all.ais.quiet(20_000);
    expect(await all.ais.outcome(() => process.lck.dispatch(DispatchFlags.ALL))).to.equal('OK');
  });
}
