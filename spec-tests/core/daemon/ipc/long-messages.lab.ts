import { randomBytes } from 'node:crypto';
import { rejects } from 'node:assert/strict';
import { join } from 'node:path';
import { expect } from 'chai';
import { CkptLibrary, CreationFlags, OpenFlags } from 'chorale/ckpt';
import { openCpg } from 'chorale/cpg';
import { B_01_01, SA_TIME_END } from 'chorale/sdk';
import { FRAGMENT_LIMIT } from '../../../../core/services/cpg/protocol.js';
import { READ_PART_BYTES } from '../../../../plugins/ckpt/protocol.js';
import { TestCluster } from '../../cli/processes.js';

// The simulator has no shared memory, which the daemon overwrites as soon as a library has read from it.
describe('long messages that a library reads in shared memory', function () {
  this.timeout(60_000);
  let cluster: TestCluster;
  let path: string;

  before(async () => {
    cluster = await TestCluster.make({ services: ['chorale/ckpt'] });
    path = join(cluster.runDirectory, 'choraled-n1.sock');
    cluster.configure(1);
    await cluster.formed();
  });
  after(() => cluster?.close());

  async function checkpointWith(name: string, sections: readonly Uint8Array[]) {
    const ckpt = await new CkptLibrary({ path }).initialize({}, B_01_01);
    const limits = { checkpointSize: 2 ** 25, maxSections: 8, maxSectionSize: 2 ** 22, maxSectionIdSize: 1 };
    const attributes = { creationFlags: CreationFlags.WR_ALL_REPLICAS, retentionDuration: 0n, ...limits };
    const { READ, WRITE, CREATE } = OpenFlags;
    const checkpoint = await ckpt.checkpointOpen(name, attributes, READ | WRITE | CREATE, SA_TIME_END);
    for (const [at, data] of sections.entries())
      await checkpoint.sectionCreate({ sectionId: `${at}`, expirationTime: SA_TIME_END }, data);
    return { checkpoint, [Symbol.asyncDispose]: () => ckpt.finalize() };
  }

  it('stay whole for simultaneous reads of a checkpoint', async () => {
    const sections = [1, 5000, 0, 1, 5000].map((more, at) => randomBytes(2 * at * READ_PART_BYTES + more));
    await using opened = await checkpointWith('whole', sections);
    const reads = [...sections.keys(), ...sections.keys()].map((at) =>
      opened.checkpoint.read([{ sectionId: `${at}` }]),
    );
    const results = (await Promise.all(reads)).map(([data], at) => sections[at % sections.length]!.equals(data!));
    expect(results).to.deep.equal(Array(10).fill(true));
  });

  it('fail only the read whose buffer the program gives away', async () => {
    const section = randomBytes(12 * READ_PART_BYTES).fill(1, 0, 1);
    await using opened = await checkpointWith('transferred', [section]);
    const dataBuffer = new Uint8Array(section.length);
    const read = opened.checkpoint.read([{ sectionId: '0', dataBuffer }]);
    // The node answers in order, so this follows the first part of the long read.
    await opened.checkpoint.read([{ sectionId: '0', dataSize: 1 }]);
    expect(dataBuffer[0]).to.equal(1);
    dataBuffer.buffer.transfer();
    await rejects(read, { spec: 'SA_AIS_ERR_LIBRARY' });
    expect(section.equals((await opened.checkpoint.read([{ sectionId: '0' }]))[0]!)).to.equal(true);
  });

  it('stay whole and in order for CPG, between short ones', async () => {
    using cpg = await openCpg({ path });
    await cpg.join('long');
    const sizes = [FRAGMENT_LIMIT + 1, 3, 3 * FRAGMENT_LIMIT, 2 * FRAGMENT_LIMIT + 70_000, 5];
    const sent = sizes.map((size) => randomBytes(size));
    const received: Uint8Array[] = [];
    const all = new Promise((resolve) =>
      cpg.listen((event) => event.kind === 'message' && received.push(event.data) === sent.length && resolve(true)),
    );
    await Promise.all([all, ...sent.map((message) => cpg.multicast(message))]);
    expect(received.map((data, at) => sent[at]!.equals(data))).to.deep.equal(Array(sent.length).fill(true));
  });
});
