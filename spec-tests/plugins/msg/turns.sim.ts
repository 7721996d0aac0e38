import { expect } from 'chai';
import { SA_TIME_END, type SaError } from 'chorale/sdk';
import { Random } from '../../../core/sdk/testing/random.js';
import { fewSeeds } from '../../support/effort.js';
import { CREATE, MsgCluster, PERSISTENT, attributes, ms, text, textOf } from './cluster.js';

const NODES = [1, 2, 3];
const ROOM = { creationFlags: PERSISTENT, size: [1e6, 1e6, 1e6, 1e6] };
const FAULTS = 12;

/** A sender and a reader on each node. The readers take turns, and their calls time out. */
class Run {
  readonly acknowledged: string[] = [];
  readonly got = new Set<string>();
  /** Readers that were told that their daemon is gone: each may have been receiving a message. */
  interrupted = 0;
  isOver = false;
  private sent = 0;

  constructor(
    private readonly all: MsgCluster,
    private readonly random: Random,
  ) {}

  /** Starts the node's programs, and returns the promises of their ends. */
  async start(node: number): Promise<Promise<void>[]> {
    const [sender, reader] = [await this.all.process(node), await this.all.process(node)];
    const { clock } = sender.library.bindings;
    const pause = (): Promise<void> => new Promise((done) => clock.timer(done).start(this.random.between(1, 100)));
    const repeat = async (step: () => Promise<void>): Promise<void> => {
      for (; !this.isOver; await pause()) {
        const spec = await step().catch((error: Partial<SaError>) => error.spec ?? String(error));
        if (spec === 'SA_AIS_ERR_LIBRARY') return;
        expect(spec ?? 'SA_AIS_ERR_BUSY').to.match(/BUSY|BAD_HANDLE|NOT_EXIST/);
      }
    };
    const send = async (): Promise<void> => {
      const body = `${node}.${this.sent++}`;
      await sender.msg.messageSend('Q', text(body), SA_TIME_END);
      this.acknowledged.push(body);
    };
    const read = async (): Promise<void> => {
      const queue = await reader.msg.queueOpen('Q', attributes(ROOM), CREATE, SA_TIME_END);
      try {
        for (let calls = this.random.between(1, 30); calls > 0; calls--) {
          const result = await queue.messageGet(ms(this.random.between(1, 60))).catch((error: SaError) => {
            if (error.spec !== 'SA_AIS_ERR_TIMEOUT') throw error;
          });
          if (result !== undefined) this.got.add(textOf(result.message.data));
        }
        await queue.close();
      } catch (error) {
        if ((error as SaError).spec === 'SA_AIS_ERR_LIBRARY') this.interrupted++;
        throw error;
      }
    };
    return [repeat(send), repeat(read)];
  }
}

describe('a queue whose readers take turns', () => {
  for (const seed of fewSeeds(48, [27])) {
    it(`loses no acknowledged message but the one that a reader is receiving when its daemon dies (seed ${seed})`, async () => {
      const all = await MsgCluster.of(NODES, { seed, hasCoreServices: true });
      const { cluster } = all.ais;
      const random = new Random(seed, 'turns');
      const run = new Run(all, random);
      const programs: Promise<void>[] = [];
      for (const node of NODES) programs.push(...(await run.start(node)));
      await cluster.run(2000);
      const awhile = (): Promise<void> => cluster.run(random.logUniform(1, 6000));
      for (let fault = 0; fault < FAULTS; fault++) {
        const [one, two, three] = random.shuffled(NODES) as [number, number, number];
        const kind = random.weighted({ partition: 3, isolation: 1, block: 1, pause: 2, crash: seed % 2 });
        if (kind === 'crash') {
          // A message that only one node has would not survive it.
          cluster.partition();
          await all.ais.quiet(3000);
          await cluster.formed(...NODES);
          await awhile();
          cluster.crash(one);
          await awhile();
          cluster.start(one);
          await cluster.formed(...NODES);
          programs.push(...(await run.start(one)));
          continue;
        }
        if (kind === 'partition') cluster.partition([one], [two, three]);
        else if (kind === 'isolation') cluster.partition([one], [two], [three]);
        else if (kind === 'block') cluster.block([one], [two]);
        else cluster.pause(one);
        await awhile();
        if (kind === 'pause') cluster.resume(one);
        if (random.chance(0.7)) cluster.partition();
        await awhile();
      }
      cluster.partition();
      run.isOver = true;
      await cluster.settled(Promise.all(programs));
      await cluster.formed(...NODES);
      const last = await all.process(1);
      for (const body of await last.drain(await last.open('Q', ROOM))) run.got.add(body);
      const lost = run.acknowledged.filter((body) => !run.got.has(body));
      expect(run.acknowledged).to.have.length.above(50);
      expect(lost, lost.join()).to.have.length.at.most(run.interrupted);
    });
  }
});
