/**
 * Measures the query rate of the Cluster Membership Service, against plain CPG, on three loopback daemons. Prints one JSON line per
 * run. See README.md.
 */
import { B_01_01, SA_TIME_END, daemonBindings } from 'chorale/sdk';
import { ClmLibrary, SA_CLM_LOCAL_NODE_ID, TrackFlags, notificationBuffer } from 'chorale/clm';
import { bench, benchCommand, numbers, ratio } from './ais/command.js';
import { cpgGroup } from './ais/cpg-group.js';
import { latencyOf, rateOfLines } from './ais/measure.js';

const NODES = 3;

const command = benchCommand('clm', 'Measure the Cluster Membership Service, and CPG beside it.').option(
  '--lines <n,...>',
  'concurrent queries',
  numbers,
  [1, 64],
);

bench(command, 'clm', async function* (ring, { lines, seconds }) {
  const clm = await new ClmLibrary(daemonBindings({ path: ring.path(1) })).initialize({}, B_01_01);
  const cpg = await cpgGroup(ring, NODES, new Uint8Array(40));
  const nodeGet = async (): Promise<void> => {
    const { member } = await clm.clusterNodeGet(SA_CLM_LOCAL_NODE_ID, SA_TIME_END);
    if (!member) throw new Error('the local node is not a member');
  };
  const track = async (): Promise<void> => {
    const buffer = notificationBuffer();
    await clm.clusterTrack(TrackFlags.CURRENT, buffer);
    if (buffer.numberOfItems !== NODES) throw new Error(`the view has ${buffer.numberOfItems} nodes`);
  };
  for (const count of lines as readonly number[]) {
    const rate = (once: () => Promise<unknown>) => rateOfLines(ring, Array<typeof once>(count).fill(once), seconds);
    const gets = await rate(nodeGet);
    const tracks = await rate(track);
    const asked = await rate(cpg.members);
    yield {
      lines: count,
      nodeGetsPerSecond: gets.perSecond,
      tracksPerSecond: tracks.perSecond,
      cpgQuestionsPerSecond: asked.perSecond,
      share: ratio(gets.perSecond, asked.perSecond),
      nodeGetCpuMicroseconds: gets.cpuMicroseconds,
      trackCpuMicroseconds: tracks.cpuMicroseconds,
      cpgCpuMicroseconds: asked.cpuMicroseconds,
      nodeGetMicroseconds: await latencyOf(nodeGet, seconds),
      trackMicroseconds: await latencyOf(track, seconds),
      cpgMicroseconds: await latencyOf(cpg.members, seconds),
    };
  }
  await clm.finalize();
  await cpg.close();
});
