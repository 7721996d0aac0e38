import { expect } from 'chai';
import { SA_TIME_END } from 'chorale/sdk';
import { Random } from '../../../core/sdk/testing/random.js';
import type { LckResource } from '../../../plugins/lck/index.js';
import { outcomeName } from '../ais/cluster.js';
import { EX, LEASE_WAIT_MS, LckCluster, PR, statusName, type LckProcess } from './cluster.js';
import { RUN_SEED, range } from '../../support/effort.js';

const NODES = [1, 2, 3, 4];
const NAMES = ['A', 'B', 'C'];
const STEPS = 120;
/** LCK_SEED: run only this one; LCK_SEEDS: so many more. */
const { LCK_SEED, LCK_SEEDS = '1' } = process.env;
const more = range(RUN_SEED, Number(LCK_SEEDS));
const SEEDS = LCK_SEED === undefined ? [1, 2, 3, 4, 5, ...more] : [Number(LCK_SEED)];

interface Asked {
  readonly who: Worker;
  readonly name: string;
  readonly mode: number;
  readonly lockId: bigint;
  state: 'waiting' | 'held' | 'over';
}

interface Worker {
  readonly node: number;
  readonly process: LckProcess;
  readonly resources: ReadonlyMap<string, LckResource>;
}

/** Processes that lock and unlock at random while nodes come and go; what each knows of its locks. */
class Run {
  readonly workers: Worker[] = [];
  readonly asked: Asked[] = [];
  readonly down = new Set<number>();
  deadlocks = 0;
  grants = 0;

  constructor(
    readonly all: LckCluster,
    readonly random: Random,
  ) {}

  get up(): number[] {
    return NODES.filter((node) => !this.down.has(node));
  }

  live(state: Asked['state']): Asked[] {
    return this.asked.filter((one) => one.state === state);
  }

  async hire(node: number): Promise<void> {
    const process = await this.all.process(node);
    const resources = new Map<string, LckResource>();
    for (const name of NAMES) resources.set(name, await process.open(name));
    this.workers.push({ node, process, resources });
  }

  ask(who: Worker): void {
    const name = this.random.pick(NAMES);
    const mode = this.random.pick([PR, EX]);
    const call = who.resources.get(name)!.lock(mode, 0, 0n, SA_TIME_END);
    const one: Asked = { who, name, mode, lockId: call.lockId, state: 'waiting' };
    this.asked.push(one);
    call.then(
      ({ lockStatus }) => {
        if (one.state === 'over') return;
        one.state = lockStatus === 1 ? 'held' : 'over';
        if (lockStatus === 1) this.grants++;
        else {
          expect(statusName(lockStatus)).to.be.oneOf(['DEADLOCK', 'DUPLICATE_EX']);
          this.deadlocks++;
        }
      },
      (thrown: unknown) => {
        if (one.state !== 'over') expect.fail(`a request ended with ${outcomeName(thrown)}`);
      },
    );
  }

  release(one: Asked): void {
    one.state = 'over';
    one.who.process.lck.resourceUnlock(one.lockId, SA_TIME_END).catch((thrown: unknown) => {
      if (!this.gone(one.who) && !one.who.process.strippedIds.includes(one.lockId)) throw thrown;
    });
  }

  gone(who: Worker): boolean {
    return !this.workers.includes(who);
  }

  lose(who: Worker): void {
    this.workers.splice(this.workers.indexOf(who), 1);
    for (const one of this.asked) if (one.who === who) one.state = 'over';
  }

  kill(who: Worker): void {
    this.lose(who);
    who.process.program.kill();
  }

  crash(node: number): void {
    for (const who of this.workers.filter((worker) => worker.node === node)) this.lose(who);
    this.all.ais.cluster.crash(node);
    this.down.add(node);
  }

  restart(node: number): void {
    this.down.delete(node);
    this.all.ais.cluster.start(node);
  }

  /** No two holders in conflict: in what each node knows. */
  checkNodes(): void {
    for (const state of this.all.states(...this.up) as (Record<string, { granted: string[] }> | undefined)[]) {
      for (const [name, { granted }] of Object.entries(state ?? {})) {
        const exclusive = granted.filter((lock) => lock.includes(' EX')).length;
        expect(exclusive === 0 || granted.length === 1, `${name}: ${granted.join(', ')}`).to.equal(true);
      }
    }
  }

  /** No two holders in conflict: in what the processes know. */
  checkHolders(): void {
    for (const name of NAMES) {
      const held = this.live('held').filter((one) => one.name === name);
      const conflict = held.length > 1 && held.some(({ mode }) => mode === EX);
      expect(conflict, `${held.length} holders of ${name}, one of them exclusive`).to.equal(false);
    }
  }

  /** All nodes agree, and what processes hold and wait for is what the nodes know: nothing is lost. */
  checkAgreement(): void {
    const [first, ...others] = this.all.states(...this.up) as Record<
      string,
      { granted: string[]; waiting: string[] }
    >[];
    for (const other of others) expect(other).to.deep.equal(first);
    for (const name of NAMES) {
      const { granted = [], waiting = [] } = first![name] ?? {};
      const of = (state: Asked['state']): number => this.live(state).filter((one) => one.name === name).length;
      expect(granted, `${name}: granted`).to.have.length(of('held'));
      expect(waiting, `${name}: waiting`).to.have.length(of('waiting'));
    }
  }

  /** Everybody gives up what he gets until nobody waits. */
  async drain(): Promise<void> {
    for (let round = 0; this.live('waiting').length > 0 || this.live('held').length > 0; round++) {
      expect(round, 'every waiting request is granted or a deadlock').to.be.lessThan(this.asked.length + 2);
      for (const one of this.live('held')) this.release(one);
      await this.all.ais.quiet(50);
    }
  }

  stripped(): void {
    for (const one of this.asked) {
      if (one.state === 'held' && one.who.process.strippedIds.includes(one.lockId)) one.state = 'over';
    }
  }
}

async function begin(seed: number, label: string): Promise<Run> {
  const all = await LckCluster.of(NODES, { seed });
  const run = new Run(all, new Random(seed, label));
  for (const node of NODES) for (let i = 0; i < 2; i++) await run.hire(node);
  return run;
}

/** A step of somebody's work. */
function work(run: Run): void {
  const { random } = run;
  const held = run.live('held');
  if (held.length > 0 && random.chance(0.5)) run.release(random.pick(held));
  else if (run.workers.length > 0) run.ask(random.pick(run.workers));
}

describe('LCK in simulated clusters', () => {
  let strips = 0;
  for (const seed of SEEDS) {
    it(`loses no lock of the living and grants every request, with processes and nodes killed (seed ${seed})`, async () => {
      const run = await begin(seed, 'crashes');
      const { cluster } = run.all.ais;
      for (let step = 0; step < STEPS; step++) {
        const chance = run.random.fraction();
        if (chance < 0.04 && run.up.length > 2) run.crash(run.random.pick(run.up));
        else if (chance < 0.08 && run.down.size > 0) run.restart(run.random.pick([...run.down]));
        else if (chance < 0.11 && run.workers.length > 3) run.kill(run.random.pick(run.workers));
        else work(run);
        await cluster.run(run.random.below(40));
        run.checkHolders();
        run.checkNodes();
        if (step % 40 !== 39) continue;
        await cluster.formed(...run.up);
        // After a join, a lost holder's lease counts from the new ring.
        await run.all.ais.quiet(3 * LEASE_WAIT_MS);
        run.checkAgreement();
        for (const node of run.up) {
          if (!run.workers.some((who) => who.node === node)) await run.hire(node);
        }
      }
      await cluster.formed(...run.up);
      await run.drain();
      run.checkAgreement();
      expect(run.grants).to.be.greaterThan(0);
      for (const { process } of run.workers) expect(process.strippedIds, 'nothing was stripped').to.deep.equal([]);
    });

    it(`agrees after partitions, with a word to who lost a lock (seed ${seed})`, async () => {
      const run = await begin(seed, 'partitions');
      const { cluster } = run.all.ais;
      for (let step = 0; step < STEPS; step++) {
        const chance = run.random.fraction();
        if (chance < 0.1) {
          const shuffled = run.random.shuffled(NODES);
          const cut = run.random.between(1, NODES.length - 1);
          cluster.partition(shuffled.slice(0, cut), shuffled.slice(cut));
        } else if (chance < 0.15) cluster.partition();
        else work(run);
        // Sometimes long enough for a ring to form and synchronize.
        await cluster.run(run.random.below(chance < 0.15 ? 4000 : 100));
        run.checkNodes();
        if (step % 40 !== 39) continue;
        cluster.partition();
        // A short cut may be noticed only now.
        await run.all.ais.quiet(3000);
        await cluster.formed(...NODES);
        await run.all.ais.quiet();
        run.stripped();
        run.checkHolders();
        run.checkAgreement();
      }
      await run.drain();
      run.checkAgreement();
      strips += run.workers.reduce((sum, { process }) => sum + process.strippedIds.length, 0);
    });
  }

  it('had locks on both sides of partitions', function () {
    if (LCK_SEED !== undefined) this.skip();
    expect(strips).to.be.greaterThan(0);
  });
});
