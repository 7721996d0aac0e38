// @cpus 1
import { expect } from 'chai';
import { B_01_01, DispatchFlags, SA_TIME_END, SaError } from 'chorale/sdk';
import clmPlugin from '../../../../plugins/clm/index.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { LONG, seeds } from '../../../support/effort.js';
import { AisCluster, outcomeName } from '../cluster.js';
import { SERVICES, type AnyHandle, type CommonService } from '../common-services.js';
import { libraries } from '../libraries.js';
import { MsgCluster, textOf } from '../../msg/cluster.js';
import { resetPuppet } from './handle.js';
import { inC } from './libraries.js';
import { Block } from './memory.js';
import { linkWith, puppet } from './puppet.js';

const RUNS = 8000;
/** A thread loses its turn at one in so many places where it could. */
const SWITCHES = 4;
const CALLS = 12;
/** What calls may end with when others finalize and close at the same time. */
const ENDS = ['OK', 'BAD_HANDLE', 'NOT_EXIST', 'EXIST', 'BUSY', 'INTERRUPT'];

/** From now on threads lose their turns by the seed, and some events come together with what follows. */
function begin(seed: number): void {
  const random = new Random(seed, 'events');
  puppet().direct('turns_seed', seed, SWITCHES);
  puppet().holds = () => random.below(2) === 0;
}

/** Threads of one program that use a handle and what was opened through it, while one of them finalizes it. */
class Run {
  private readonly ends: Promise<string>[] = [];
  private finalized = false;
  private calledTooLate = 0;
  private handle!: AnyHandle;

  constructor(
    private readonly service: CommonService,
    private readonly ais: AisCluster,
    private readonly random: Random,
  ) {}

  async play(): Promise<{ readonly ends: readonly string[]; readonly calledTooLate: number }> {
    const { service, ais, random } = this;
    const callbacks = service.callbacks(() => {
      if (this.finalized) this.calledTooLate++;
      if (random.below(8) === 0) this.start(() => this.finalize());
    });
    const library = service.library(ais.cluster.program(1));
    this.handle = await ais.settled(library.initialize(callbacks, service.version));
    const use = service.open && (await ais.settled(service.open(this.handle)));
    const actions = [
      () => service.call(this.handle),
      () => service.ask(this.handle, 1n),
      () => this.handle.dispatch(random.pick([DispatchFlags.ONE, DispatchFlags.ALL, DispatchFlags.BLOCKING])),
      () => use?.(),
      () => this.handle.selectionObjectGet().readable,
    ];
    const last = random.below(CALLS);
    for (let i = 0; i < CALLS; i++) {
      this.start(i === last ? () => this.finalize() : random.pick(actions));
      if (random.below(3) === 0) await ais.quiet(random.below(3));
    }
    await ais.quiet(20);
    return { ends: await ais.settled(Promise.all(this.ends)), calledTooLate: this.calledTooLate };
  }

  private start(act: () => unknown): void {
    const work = (async () => act())();
    this.ends.push(
      work.then(
        () => 'OK',
        (thrown: unknown) => outcomeName(thrown),
      ),
    );
  }

  private async finalize(): Promise<void> {
    await this.handle.finalize();
    this.finalized = true;
  }
}

const READERS_SEEDS = seeds(400);
const MESSAGES = Array.from({ length: 12 }, (_, number) => `${number}`.padStart(2, '0'));

/** Threads get messages with short timeouts while another one closes the queue and opens it again; gives what they got. */
async function readAll(all: MsgCluster, random: Random): Promise<string[]> {
  const [reader, sender] = [await all.process(), await all.process()];
  const got: string[] = [];
  let queue = await reader.open();
  const reads: Promise<unknown>[] = [];
  const read = (timeout: bigint): Promise<unknown> =>
    queue.messageGet(timeout).then(
      ({ message }) => got.push(textOf(message.data)),
      () => undefined,
    );
  /** So that some of what is under way comes before what follows, and some after. */
  const soon = (): Promise<void> => all.ais.quiet(random.below(12) / 8);
  for (const text of MESSAGES) {
    sender.msg.messageSendAsync(0n, 'Q', { data: Buffer.from(text) }, 0);
    await soon();
    for (let i = random.below(3); i >= 0; i--) reads.push(read(BigInt(1 + random.below(1_500_000))));
    await soon();
    if (random.below(2) === 0) continue;
    await all.ais.settled(queue.close());
    queue = await reader.open('Q', null);
  }
  await all.ais.settled(Promise.all(reads));
  await all.ais.quiet(20);
  got.push(...(await reader.drain(queue)));
  await all.ais.settled(queue.close());
  await all.ais.settled(reader.msg.queueUnlink('Q'));
  return got.sort();
}

const LANES_SEEDS = seeds(800);
const LANES = 6;
const NODE_BYTES = 1024;

/**
 * Threads of one handle that ask again as soon as they are answered, while another one dispatches; in half of the runs it is
 * finalized meanwhile.
 */
async function askAgain(ais: AisCluster, random: Random): Promise<{ readonly ends: readonly string[]; readonly isCut: boolean }> {
  const program = ais.cluster.program(1);
  const clm = await ais.settled(libraries.clm(program).initialize({}, B_01_01));
  const dispatched = clm.dispatch(DispatchFlags.BLOCKING);
  const ask = puppet().symbol('saClmClusterNodeGet');
  const lanes = Array.from({ length: LANES }, () => {
    const node = new Block(new Uint8Array(NODE_BYTES));
    const given = [1 + random.below(8), ask, clm.handle, 1, SA_TIME_END, node];
    return puppet().call(0, 'call_again', given).ended;
  });
  const isCut = random.below(2) === 0;
  if (isCut) await ais.quiet(random.below(8) / 4);
  else await ais.settled(Promise.all(lanes));
  await ais.settled(clm.finalize());
  await ais.settled(dispatched);
  const ends = await ais.settled(Promise.all(lanes));
  return { ends: ends.map((end) => new SaError(Number(BigInt.asUintN(32, end)), '').spec), isCut };
}

describe('the C libraries in threads', () => {
  // Elsewhere building the program a second time takes longer than all runs.
  const isWatched = process.env['CHORALE_C_CHECK'] === undefined && (LONG || process.env['CI'] === 'true');
  before(() => linkWith(isWatched ? { check: 'thread' } : {}));
  after(() => linkWith({}));
  inC(() => {
    for (const service of SERVICES) {
      const serviceSeeds = seeds(Math.ceil(RUNS / SERVICES.length));
      it(`${service.name}: ${serviceSeeds.length} interleavings of calls, dispatch and finalize`, async () => {
        const { capabilities } = service;
        const ais = await AisCluster.of([1], [service.plugin], { ...(capabilities && { capabilities }) });
        for (const seed of serviceSeeds) {
          begin(seed);
          const { ends, calledTooLate } = await new Run(service, ais, new Random(seed, service.name)).play();
          const others = ends.filter((end) => !ENDS.includes(end));
          expect({ others, calledTooLate }, `seed ${seed}`).to.deep.equal({ others: [], calledTooLate: 0 });
          resetPuppet();
        }
        puppet().direct('turns_seed', 0, 0);
      });
    }

    it(`clm: ${LANES_SEEDS.length} runs of threads that ask again as soon as they are answered`, async () => {
      const ais = await AisCluster.of([1], [clmPlugin]);
      for (const seed of LANES_SEEDS) {
        begin(seed);
        const { ends, isCut } = await askAgain(ais, new Random(seed, 'lanes'));
        const others = ends.filter((end) => end !== 'SA_AIS_OK' && !(isCut && end === 'SA_AIS_ERR_BAD_HANDLE'));
        expect(others, `seed ${seed}`).to.deep.equal([]);
        resetPuppet();
      }
      puppet().direct('turns_seed', 0, 0);
    });

    it(`msg: no message is lost or doubled in ${READERS_SEEDS.length} runs of readers that give up and a queue that closes`, async () => {
      const all = await MsgCluster.of();
      for (const seed of READERS_SEEDS) {
        begin(seed);
        expect(await readAll(all, new Random(seed, 'readers')), `seed ${seed}`).to.deep.equal(MESSAGES);
        resetPuppet();
      }
      puppet().direct('turns_seed', 0, 0);
    });
  });
});
