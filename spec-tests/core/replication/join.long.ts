// @cpus 1
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { B_01_01, SA_TIME_END, daemonBindings } from 'chorale/sdk';
import { CkptLibrary, CreationFlags, OpenFlags } from '../../../plugins/ckpt/index.js';
import { Lab, namespaceOf, needsLab, type Daemon } from '../../system/interop/lab.js';
import { execFileSync } from '../../support/commands.js';
import { times } from './large-state/states.js';

const STATE_BYTES = 100_000_000;
/** The promised limit. */
const MAX_WAIT_MS = 500;
const PATIENCE_MS = 120_000;

interface Case {
  readonly sections: number;
  readonly nodes: number;
  readonly transport: 'udpu' | 'knet';
  readonly killsDonor: boolean;
}

const CASES: readonly Case[] = [
  { sections: 1000, nodes: 3, transport: 'udpu', killsDonor: true },
  { sections: 100_000, nodes: 3, transport: 'knet', killsDonor: true },
  { sections: 4, nodes: 2, transport: 'knet', killsDonor: false },
  { sections: 1_000_000, nodes: 2, transport: 'udpu', killsDonor: false },
];

async function open({ socket: path }: Daemon, name: string, sections: number, bytes: number) {
  const ckpt = await new CkptLibrary(daemonBindings({ path, timeoutMs: PATIENCE_MS })).initialize({}, B_01_01);
  const attributes = {
    creationFlags: CreationFlags.WR_ALL_REPLICAS,
    checkpointSize: sections * bytes,
    retentionDuration: SA_TIME_END,
    maxSections: sections,
    maxSectionSize: bytes,
    maxSectionIdSize: 10,
  };
  const flags = OpenFlags.CREATE | OpenFlags.READ | OpenFlags.WRITE;
  const timeout = BigInt(PATIENCE_MS) * 1_000_000n;
  return { checkpoint: await ckpt.checkpointOpen(name, attributes, flags, timeout), close: () => ckpt.finalize() };
}

function bytesReceived({ pid }: Daemon): number {
  return Number(/eth0:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/net/dev`, 'utf8'))![1]);
}

describe('a join with 100 MB over 100 Mbit/s @alone', function () {
  needsLab(this);
  let lab: Lab;
  afterEach(() => lab.close());

  for (const { sections, nodes, transport, killsDonor } of CASES) {
    const title = `${sections} sections on ${nodes} nodes with ${transport}${killsDonor ? ', and kill -9 of the donor' : ''}`;
    it(`delays no call on another node: ${title}`, async () => {
      const quorum = nodes === 2 ? ['two_node: 1'] : [];
      lab = new Lab({ nodes, transport, quorum, token: 'default', services: ['chorale/ckpt'], clientsOutside: true });
      const holders = lab.start(...Array.from({ length: nodes }, () => 'chorale' as const));
      await lab.oneRing();
      const bytes = STATE_BYTES / sections;
      const openLarge = (daemon: Daemon) => open(daemon, 'large', sections, bytes);
      const filler = await openLarge(holders[0]!);
      // One of two nodes serves alone only after the other has handed over, so the joiner takes part at first.
      const joiner = holders.pop()!;
      await joiner.stop();
      const create = (id: number) => filler.checkpoint.sectionCreate({ sectionId: `${id}` }, Buffer.alloc(bytes, id));
      await times(sections, create, Math.min(200, Math.ceil(sections / 200)));
      await filler.close();
      for (let host = 1; host <= nodes; host++) {
        const tbf = 'qdisc replace dev eth0 root tbf rate 100mbit burst 64k latency 200ms'.split(' ');
        execFileSync('ip', ['netns', 'exec', namespaceOf(host), 'tc', ...tbf]);
      }

      // Each holder counts in a section of its own, which the joiner fetches last.
      let isJoining = true;
      const writers = await Promise.all(
        holders.map(async (daemon, at) => {
          const { checkpoint, close } = await openLarge(daemon);
          const writer = { daemon, sectionId: `${sections - 1 - at}`, count: 0, longestMs: 0 };
          const write = async (): Promise<void> => {
            while (isJoining) {
              const began = performance.now();
              await checkpoint.write([{ sectionId: writer.sectionId, dataBuffer: `${writer.count + 1} ` }]);
              writer.count++;
              writer.longestMs = Math.max(writer.longestMs, Math.round(performance.now() - began));
              await new Promise((resolve) => setTimeout(resolve, 5));
            }
            await close();
          };
          return Object.assign(writer, { ended: write().catch((error: unknown) => error) });
        }),
      );
      const before = holders.map(bytesReceived);
      const restart = joiner.output.count;
      joiner.start();
      const began = await joiner.output.find(/ckpt transfers its state/, restart, joiner.name, PATIENCE_MS);
      const donor = killsDonor ? holders[Number(/from node (\d)/.exec(began)![1]) - 1] : undefined;
      if (donor !== undefined) {
        await joiner.output.find(/ckpt is still transferring/, restart, joiner.name, PATIENCE_MS);
        await donor.kill();
      }
      const ended = await joiner.output.find(/ckpt has transferred/, restart, joiner.name, PATIENCE_MS);
      isJoining = false;

      const { checkpoint, close } = await openLarge(joiner);
      const read = async (sectionId: string) => Buffer.from((await checkpoint.read([{ sectionId }]))[0]!);
      expect((await checkpoint.statusGet()).numberOfSections).to.equal(sections);
      expect((await read('1')).equals(Buffer.alloc(bytes, 1))).to.equal(true);
      for (const writer of writers.filter(({ daemon }) => daemon !== donor)) {
        expect(await writer.ended).to.equal(undefined);
        const { daemon, sectionId, count, longestMs } = writer;
        const received = bytesReceived(daemon) - before[daemon.host - 1]!;
        const transfer = ended.replace(/.*state: /, '');
        console.log(`      ${transfer}; node ${daemon.host}: ${JSON.stringify({ count, longestMs, received })}`);
        expect(parseInt((await read(sectionId)).toString('latin1', 0, 20))).to.equal(count);
        expect(received, 'the bytes that a holder has received').to.be.below(STATE_BYTES / 10);
        expect(longestMs, 'the longest call').to.be.at.most(MAX_WAIT_MS);
      }
      await close();
    });
  }
});
