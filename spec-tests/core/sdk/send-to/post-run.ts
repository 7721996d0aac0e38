import { ok } from 'node:assert/strict';
import type { SendOutcome } from 'chorale/sdk';
import { Random } from '../../../../core/sdk/testing/random.js';
import { PostOffice, textOf, type PostEngine } from './post.js';

const NODES = [1, 2, 3];

interface Sent {
  readonly from: PostEngine;
  readonly to: number;
  readonly bytes: number;
}

/**
 * Three nodes send each other letters under loss, partitions, pauses and restarts. The seed also chooses the mode, and whether the
 * ring has unicasts. Returns the outcomes that have occurred.
 */
export async function runPost(seed: number): Promise<Set<SendOutcome>> {
  const office = new PostOffice({ seed, durable: seed % 2 === 0, hasUnicasts: seed % 4 < 2 });
  const { cluster } = office;
  const random = new Random(seed, 'post');
  const sent: Sent[] = [];
  const post = (from: number, to: number): number => {
    const bytes = Math.floor(random.logUniform(1, 30_000));
    office.at(from).post(to, sent.length, bytes);
    return sent.push({ from: office.at(from), to, bytes }) - 1;
  };
  const send = async (nodes: readonly number[], ms: number): Promise<number[]> => {
    const serials = [];
    for (let round = 0; round < 8; round++) {
      await cluster.run(random.uniform(0, ms / 4));
      for (const from of nodes) serials.push(post(from, random.pick(nodes.length === 3 || round % 2 ? NODES : nodes)));
    }
    return serials;
  };
  try {
    cluster.start();
    await cluster.formed(...NODES);
    await cluster.run(500);
    /** The letters between engines that have stayed together. */
    const certain: number[] = [];
    for (let fault = 0; fault < 4; fault++) {
      const node = random.pick(NODES);
      const others = NODES.filter((other) => other !== node);
      const kind = random.pick(['loss', 'crash', 'partition', 'pause', 'block'] as const);
      const serials = await send(NODES, 2);
      if (kind === 'loss') cluster.lose(0.15);
      if (kind === 'crash') cluster.crash(node);
      if (kind === 'partition') cluster.partition([node], others);
      if (kind === 'pause') cluster.pause(node);
      if (kind === 'block') cluster.block([node], others);
      serials.push(...(await send(kind === 'crash' || kind === 'pause' ? others : NODES, random.logUniform(50, 6000))));
      const isOfOthers = ({ from, to }: Sent): boolean => office.engines.get(from) !== node && to !== node;
      if (kind === 'crash' || kind === 'partition') certain.push(...serials.filter((one) => isOfOthers(sent[one]!)));
      cluster.lose(0);
      cluster.partition();
      if (kind === 'pause') cluster.resume(node);
      cluster.start();
      await send(NODES, random.logUniform(5, 2000));
      await cluster.formed(...NODES);
      await cluster.run(1000);
      await cluster.formed(...NODES);
      const running = NODES.map((one) => office.at(one));
      const due = sent.filter(({ from }) => running.includes(from)).length;
      const reported = (): number => running.reduce((sum, { outcomes }) => sum + outcomes.length, 0);
      await cluster.until(() => reported() >= due, `seed ${seed}: each letter of a running engine has an outcome`);
    }
    certain.push(...NODES.flatMap((from) => NODES.map((to) => post(from, to))));
    await cluster.run(2000);
    return check(office, sent, certain, (holds, text) => ok(holds, `seed ${seed}: ${text}`));
  } finally {
    cluster.close();
  }
}

function check(
  { engines }: PostOffice,
  sent: readonly Sent[],
  certain: readonly number[],
  expect: (holds: boolean, text: string) => void,
): Set<SendOutcome> {
  const handled = new Set<number>();
  const outcomes = new Map<number, SendOutcome>();
  for (const [engine, node] of engines) {
    const last = new Map<PostEngine, number>();
    for (const { serial, text, sender } of engine.received) {
      const { from, to, bytes } = sent[serial]!;
      expect(to === node && engines.get(from) === sender, `letter ${serial} has a wrong address`);
      expect(textOf(serial, bytes).equals(text), `letter ${serial} is damaged`);
      expect(!handled.has(serial), `letter ${serial} is handled twice`);
      expect(serial > (last.get(from) ?? -1), `letter ${serial} is overtaken`);
      handled.add(serial);
      last.set(from, serial);
    }
    for (const [serial, outcome] of engine.outcomes) {
      expect(!outcomes.has(serial), `letter ${serial} has two outcomes`);
      outcomes.set(serial, outcome);
    }
  }
  for (const [serial, outcome] of outcomes)
    expect(outcome === 'left' || handled.has(serial) === (outcome === 'handled'), `letter ${serial} is not ${outcome}`);
  for (const serial of certain)
    expect(
      outcomes.get(serial) === 'handled',
      `letter ${serial} is ${outcomes.get(serial)}, but its receiver has stayed`,
    );
  return new Set(outcomes.values());
}
