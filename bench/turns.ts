import { SA_TIME_END } from '../core/sdk/index.js';
import { CkptEngine } from '../plugins/ckpt/engine.js';
import { OpenFlags as CkptOpen, Operations as Ckpt } from '../plugins/ckpt/operations.js';
import { EvtEngine } from '../plugins/evt/engine.js';
import { Limits, Operations as Evt } from '../plugins/evt/operations.js';
import { LckEngine } from '../plugins/lck/engine.js';
import { Operations as Lck } from '../plugins/lck/operations.js';
import { MsgEngine } from '../plugins/msg/engine.js';
import { Operations as Msg } from '../plugins/msg/operations.js';
import { MeasuredRing } from './turns/ring.js';
import type { Program } from './turns/ring.js';

/** Prints how long each service, filled to its limits, blocks the event loop at most. `node dist/bench/turns.js [CASE]` */

const name = (text: string): Uint8Array => new TextEncoder().encode(text);
const none = new Uint8Array(0);
const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
/** `count` clients, alternating between the two nodes. */
const programs = (ring: MeasuredRing, count: number): Program[] => range(count).map((i) => ring.program(1 + (i % 2)));

interface Case {
  readonly engine: ConstructorParameters<typeof MeasuredRing>[1];
  fill(ring: MeasuredRing): readonly Program[];
}

const lck = (fill: Case['fill']): Case => ({ engine: (context) => new LckEngine(context), fill });
const evt = (fill: Case['fill']): Case => ({ engine: (context) => new EvtEngine(context), fill });
const msg = (fill: Case['fill']): Case => ({ engine: (context) => new MsgEngine(context), fill });
const ckpt = (fill: Case['fill']): Case => ({ engine: (context) => new CkptEngine(context), fill });

/** 4096 processes lock one resource; `mode` gives each one's mode by its index. */
const line = (mode: (place: number) => number, patient = false): Case =>
  lck((ring) => {
    const all = programs(ring, 4096);
    all.forEach((program, place) => {
      ring.ask(program, Lck.open, { resource: 1, name: name('R'), create: true, process: `p${place}` });
      ring.ask(program, Lck.lock, { resource: 1, lock: 1, mode: mode(place), flags: 0, signal: 0n, patient });
    });
    return all;
  });

const attributes = {
  flags: 1,
  checkpointSize: 2 ** 30,
  retentionDuration: 10n ** 12n,
  maxSections: 100_000,
  maxSectionSize: 65_536,
  maxSectionIdSize: 32,
};

const cases: Record<string, Case> = {
  'lck: 4096 holders': line(() => 1),
  'lck: 4096 exclusive': line(() => 2),
  'lck: 2048 holders, 2048 exclusive': line((place) => (place < 2048 ? 1 : 2)),
  'lck: one holder, 4095 shared': line((place) => (place === 0 ? 2 : 1)),
  'lck: two processes, 4096 locks': lck((ring) => {
    const all = programs(ring, 2);
    for (const [index, program] of all.entries()) {
      ring.ask(program, Lck.open, { resource: 1, name: name('R'), create: true, process: `p${index}` });
      for (const lock of range(index === 0 ? 1 : 4095)) {
        ring.ask(program, Lck.lock, { resource: 1, lock, mode: 2, flags: 0, signal: 0n, patient: false });
      }
    }
    return all;
  }),
  'lck: 10000 resources': lck((ring) => {
    const all = programs(ring, 1000);
    for (const i of range(10_000)) {
      const program = all[i % all.length]!;
      ring.ask(program, Lck.open, { resource: i, name: name(`R${i}`), create: true, process: `p${i % all.length}` });
      ring.ask(program, Lck.lock, { resource: i, lock: i, mode: 2, flags: 0, signal: 0n, patient: false });
    }
    return all;
  }),
  'evt: 4096 channels, 2 subscriptions each': evt((ring) => {
    const all = programs(ring, 512);
    for (const i of range(Limits.CHANNELS * 2)) {
      const program = all[i % all.length]!;
      ring.ask(program, Evt.open, { channel: i, name: name(`C${i >> 1}`), flags: 7 });
      const filters = [{ type: 4, pattern: none }];
      ring.ask(program, Evt.subscribe, { channel: i, subscription: i, ignoreSurplusFilters: false, filters });
    }
    return all;
  }),
  'evt: 4 channels with 10000 events, 64 subscribers': evt((ring) => {
    const all = programs(ring, 64);
    for (const [i, program] of all.entries()) {
      ring.ask(program, Evt.open, { channel: 1, name: name(`C${i >> 4}`), flags: 7 });
    }
    for (const i of range(4 * Limits.RETAINED)) {
      const about = { patterns: [name('p')], priority: 3, publisher: name('me'), data: new Uint8Array(100) };
      ring.ask(all[(i % 4) * 16]!, Evt.retain, { channel: 1, retention: 10n ** 15n, ...about });
    }
    for (const program of all) {
      ring.ask(program, Evt.subscribe, {
        channel: 1,
        subscription: 1,
        ignoreSurplusFilters: false,
        filters: [{ type: 4, pattern: none }],
      });
    }
    return all;
  }),
  'msg: 4096 queues in groups of 1024': msg((ring) => {
    const all = programs(ring, 1024);
    const create = { flags: 1, size: [1000, 1000, 1000, 1000], retention: 0n };
    for (const i of range(4096)) {
      ring.ask(all[i % all.length]!, Msg.open, { queue: i, name: name(`Q${i}`), create, flags: 0 });
    }
    for (const group of range(64)) {
      ring.ask(all[0]!, Msg.groupCreate, { name: name(`G${group}`), policy: 1 });
      for (const i of range(1024)) {
        ring.ask(all[0]!, Msg.groupInsert, { name: name(`G${group}`), queue: name(`Q${(group * 64 + i) % 4096}`) });
      }
      ring.ask(all[group]!, Msg.track, { name: name(`G${group}`), changes: true });
    }
    return all;
  }),
  'msg: a queue with 65536 messages, 1024 taken': msg((ring) => {
    const all = programs(ring, 64);
    const create = { flags: 1, size: [1e6, 1e6, 1e6, 1e6], retention: 0n };
    ring.ask(all[0]!, Msg.open, { queue: 1, name: name('Q'), create, flags: 0 });
    for (const i of range(65_536)) {
      const content = { type: 0, version: 0, priority: i % 4, senderName: none, data: new Uint8Array(8) };
      ring.ask(all[i % all.length]!, Msg.send, { destination: name('Q'), content });
    }
    range(1024).forEach(() => ring.ask(all[0]!, Msg.take, { queue: 1, confirms: true }));
    return all;
  }),
  'ckpt: 10000 checkpoints': ckpt((ring) => {
    const all = programs(ring, 1000);
    for (const i of range(10_000)) {
      const flags = CkptOpen.CREATE | CkptOpen.READ | CkptOpen.WRITE;
      ring.ask(all[i % all.length]!, Ckpt.open, {
        handle: i,
        name: name(`C${i}`),
        flags,
        attributes: { ...attributes, anyTotal: false },
      });
    }
    return all;
  }),
  'ckpt: 100000 sections': ckpt((ring) => {
    const all = programs(ring, 64);
    for (const program of all) {
      const flags = CkptOpen.CREATE | CkptOpen.READ | CkptOpen.WRITE;
      ring.ask(program, Ckpt.open, {
        handle: 1,
        name: name('C'),
        flags,
        attributes: { ...attributes, anyTotal: false },
      });
    }
    for (const i of range(100_000)) {
      const expiration = i % 2 === 0 ? SA_TIME_END : BigInt(Date.now() + 10 ** 9) * 1_000_000n;
      ring.ask(all[i % all.length]!, Ckpt.sectionCreate, {
        handle: 1,
        id: name(`s${i}`),
        expiration,
        data: new Uint8Array(100),
      });
    }
    return all;
  }),
};

const [only = ''] = process.argv.slice(2);
for (const [title, { engine, fill }] of Object.entries(cases)) {
  if (!title.includes(only)) continue;
  console.log(title);
  const ring = new MeasuredRing([1, 2, 3], engine);
  const phase = (what: string): void => {
    const { ms, what: call } = ring.longest();
    console.log(`  ${what.padEnd(28)} ${ms.toFixed(1).padStart(8)} ms  ${call}`);
  };
  ring.form([1, 2]);
  const all = fill(ring);
  phase('requests');
  ring.form([1, 2, 3]);
  phase('a node joins');
  ring.form([1, 3], [2]);
  phase('partition');
  ring.form([1, 2, 3]);
  phase('merge');
  ring.form([1], [2], [3]);
  ring.form([1, 2, 3]);
  phase('merge of three sides');
  ring.end(all.slice(0, all.length / 4));
  phase('programs end');
  ring.form([2, 3]);
  phase('a node is lost');
}
