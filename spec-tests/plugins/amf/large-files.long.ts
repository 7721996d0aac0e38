import { join } from 'node:path';
import { expect } from 'chai';
import { B_01_01 } from 'chorale/sdk';
import { AmfLibrary, type Amf } from '../../../plugins/amf/index.js';
import { LARGE_FILES } from './large-files.js';
import { TestCluster, type TestDaemon } from '../../core/cli/processes.js';

const PROBE = new URL('../../../dist/spec-tests/support/turn-probe.js', import.meta.url);
/** The aim is 100 ms; this leaves room for slow CPUs, and is still well below `host_timeout`. */
const MAX_STALL_MS = 250;
const NODES = [1, 2, 3];
const SIZES: Readonly<Record<string, number>> = {
  'a chain of instances': 15_000,
  'a chain of work, each depending on the next two': 18_000,
  'a chain of instances in amf.conf': 11_000,
};

describe('AMF: the largest files, on three daemons with host_timeout 400 @alone', function () {
  this.timeout(60_000);
  let cluster: TestCluster;
  let daemons: TestDaemon[];
  let amf: Amf;

  beforeEach(async () => {
    cluster = await TestCluster.make({
      nodes: 3,
      services: ['chorale/amf'],
      quorum: ['provider: corosync_votequorum'],
    });
    const env = { NODE_OPTIONS: `--import=${PROBE.href}` };
    for (const id of NODES) cluster.configure(id, ['host_timeout: 400']);
    daemons = NODES.map((id) => cluster.start(id, [], env));
    await Promise.all(daemons.map((daemon) => daemon.isWith(cluster, NODES)));
    const path = join(cluster.runDirectory, 'choraled-n1.sock');
    amf = await new AmfLibrary({ path }, undefined).initialize({}, B_01_01, { dispatch: 'automatic' });
  });
  afterEach(async () => {
    try {
      await amf.finalize();
    } finally {
      await cluster.close();
    }
  });

  for (const [what, fileOf] of Object.entries(LARGE_FILES)) {
    it(what, async function () {
      const [first, second] = ['/bin/a', '/bin/b'].map((command) =>
        `${fileOf(SIZES[what] ?? 2500, command)}\n`.padEnd(1_040_000),
      );
      const before = daemons.map(({ log }) => log.all.length);
      expect(await amf.load(first!, 'first')).to.include('AMF gets its first configuration');
      const plan = await amf.load(second!, 'second', { preview: true });
      expect(plan[0]).to.include('is restarted');
      expect(await amf.load(second!, 'second')).to.deep.equal(plan);
      await daemons[0]!.log.find(/the new configuration is in use/);
      const log = daemons.map((daemon, at) => daemon.log.since(before[at]!)).join('\n');
      const longest = Math.max(0, ...[...log.matchAll(/^event loop turn: (\d+) ms/gm)].map(([, ms]) => Number(ms)));
      this.test!.title += `: ${longest} ms`;
      expect(longest, 'the longest stall').to.be.below(MAX_STALL_MS);
      expect(log).not.to.include('A new membership');
    });
  }
});
