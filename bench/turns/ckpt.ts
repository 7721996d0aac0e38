import { AIS_LIMITS } from '../../core/base/ais-limits.js';
import { SA_TIME_END } from '../../core/sdk/index.js';
import {
  Operations as Ckpt,
  CreationFlags,
  MAX_BATCH,
  PART_BYTES,
  SectionsChosen,
} from '../../plugins/ckpt/protocol.js';
import type { Caller } from './caller.js';
import { DUMP, MEMBERSHIP, STATUS, atOnce, bytes, fill, range, row, times, until, type Scenario } from './row.js';

const MAX_CHECKPOINTS = AIS_LIMITS.ckpt.max_checkpoints.default;
const SECTIONS = 100_000;
const VECTOR_BYTES = 255 * 2 ** 20;
const attributes = {
  flags: CreationFlags.WR_ACTIVE_REPLICA | CreationFlags.CHECKPOINT_COLLOCATED,
  checkpointSize: 2 ** 30,
  retentionDuration: 0n,
  maxSections: SECTIONS,
  maxSectionSize: 2 ** 28,
  maxSectionIdSize: 32,
  anyTotal: false,
};
const id = (index: number): Uint8Array => bytes(`s${index}`);
const after = (ms: number): bigint => BigInt(Math.round(Date.now() + ms)) * 1_000_000n;

export const ckpt: Scenario = {
  name: 'ckpt',
  service: 'ckpt',
  plugins: ['chorale/ckpt'],
  rows() {
    let one: Caller;
    let fillMs = 0;
    const data = new Uint8Array(100);
    const open = (handle: number) => one.call(Ckpt.open, { handle, name: id(handle), flags: 7, attributes });
    const create = (handle: number, expiration: bigint) =>
      times(SECTIONS, (i) => one.call(Ckpt.sectionCreate, { handle, id: id(i), expiration, data }));
    const vector = range(1000).map((i) => ({ id: id(i), offset: 0, data }));
    const sendWhole = async (operation: number, body: Uint8Array): Promise<unknown> => {
      await times(Math.ceil(body.length / PART_BYTES), (i) =>
        one.call(Ckpt.part, { data: body.subarray(i * PART_BYTES, (i + 1) * PART_BYTES) }),
      );
      return one.call(Ckpt.whole, { operation });
    };
    return [
      fill('open, activeSet, sectionCreate; 100,000 sections', async (rig) => {
        [one] = (await rig.callers(1)) as [Caller];
        await atOnce((handle) => open(handle).then(() => one.call(Ckpt.activeSet, { handle })));
        const began = performance.now();
        await create(0, after(3_600_000));
        fillMs = performance.now() - began;
      }),
      row('100,000 sections expire together', async () => {
        await create(1, after(1.2 * fillMs));
        await until(async () => (await one.call(Ckpt.status, { handle: 1 })).sections === 0);
      }),
      fill('open; 10,000 checkpoints', () => times(MAX_CHECKPOINTS - 300, (i) => open(300 + i))),
      row('write, writeActive, read; 300 vectors of 1000 elements', async () => {
        await atOnce((i) => one.call(i % 2 ? Ckpt.write : Ckpt.writeActive, { elements: vector }));
        await atOnce(() => one.call(Ckpt.read, { elements: vector }));
      }),
      row(
        'overwrite, overwriteActive, expirationSet, sectionDelete, synchronize, status, retentionSet; 300 of each',
        () =>
          atOnce(async (i) => {
            for (const operation of [Ckpt.overwrite, Ckpt.overwriteActive])
              await one.call(operation, { id: id(i), data: new Uint8Array(PART_BYTES) });
            await one.call(Ckpt.expirationSet, { id: id(i), expiration: SA_TIME_END });
            await one.call(Ckpt.sectionDelete, { id: id(i) });
            await Promise.all([one.call(Ckpt.synchronize), one.call(Ckpt.status), one.call(Ckpt.retentionSet)]);
          }),
      ),
      row('iterate, iterateNext, iterateEnd; 300 over all sections', () =>
        atOnce(async (iteration) => {
          await one.call(Ckpt.iterate, { iteration, chosen: SectionsChosen.ANY });
          await one.call(Ckpt.iterateNext, { iteration, ahead: MAX_BATCH });
          await one.call(Ckpt.iterateEnd, { iteration });
        }),
      ),
      row('track, changes, trackStop; a copy of all sections, beside 300 vector writes', async () => {
        await atOnce((handle) => one.call(Ckpt.track, { handle, copies: true }));
        await atOnce(() => one.call(Ckpt.writeActive, { elements: vector.slice(300) }));
        await atOnce(() => one.call(Ckpt.changes));
        await atOnce((handle) => one.call(Ckpt.trackStop, { handle }));
      }),
      row('part, whole, read, readRest; 255 MiB in one vector', async () => {
        const element = { id: id(SECTIONS - 1), offset: 0, data: new Uint8Array(VECTOR_BYTES) };
        await sendWhole(Ckpt.write.id, Ckpt.write.request.encode({ handle: 0, elements: [element] }));
        const { rest } = await one.call(Ckpt.read, { elements: [element] });
        await atOnce((i) => one.call(Ckpt.readRest, { rest, offset: i * PART_BYTES }));
        await one.call(Ckpt.sectionDelete, element);
      }),
      row('whole; 90,000 elements in one vector', () => {
        const elements = range(90_000).map((i) => ({ id: id(1000 + i), offset: 0, data }));
        return sendWhole(Ckpt.write.id, Ckpt.write.request.encode({ handle: 0, elements }));
      }),
      STATUS,
      DUMP,
      MEMBERSHIP,
      row('unlink, close; 300, one with all sections', () =>
        atOnce((handle) =>
          Promise.all([one.call(Ckpt.unlink, { name: id(handle) }), one.call(Ckpt.close, { handle })]),
        ),
      ),
      row('the client of all checkpoints exits', async () => one.close()),
    ];
  },
};
