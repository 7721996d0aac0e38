import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { openRing, type RingEvent, type RingOptions, type TotemRing } from '../../../../core/daemon/totem/index.js';

/** Other test processes have other addresses. */
const PREFIX = `127.${100 + ((process.pid >> 8) % 100)}.${process.pid % 256}`;
const nodes = Object.fromEntries(['a', 'b', 'c'].map((name, at) => [name, [1, 11].map((n) => `${PREFIX}.${n + at}`)]));
const OPTIONS = { nodes, key: 'sixteen bytes or more', port: 5715, log: () => undefined };

/** Reads up to the event that `isLast` accepts. */
async function readUntil(ring: TotemRing, isLast: (event: RingEvent, count: number) => boolean): Promise<RingEvent[]> {
  const events: RingEvent[] = [];
  for await (const event of ring.events) if (isLast(event, events.push(event))) return events;
  throw new Error('the events have ended');
}

async function membership(ring: TotemRing, members: string) {
  const events = await readUntil(ring, (event) => event.kind === 'membership' && event.members.join('') === members);
  return events.at(-1) as Extract<RingEvent, { kind: 'membership' }>;
}

const lineOf = (event: RingEvent): string =>
  event.kind === 'message' ? `${event.sender} ${event.data[0]} ${event.data.length}` : event.kind;

describe('openRing', () => {
  const opened: TotemRing[] = [];
  const open = async (options: RingOptions): Promise<TotemRing> => opened[opened.push(await openRing(options)) - 1]!;
  afterEach(() => Promise.all(opened.splice(0).map((ring) => ring.close())));

  it('gives all members one order, sends what a closing node has queued, and takes that node back', async () => {
    const rings = await Promise.all(['a', 'b', 'c'].map((name) => open({ ...OPTIONS, name })));
    const [a, b, c] = rings as [TotemRing, TotemRing, TotemRing];
    const first = await Promise.all(rings.map((ring) => membership(ring, 'abc')));
    expect(new Set(first.map(({ ringId }) => ringId)).size).to.equal(1);
    const lengths = [1, 2 ** 20, 3000, 2 ** 20, 7];
    const send = (ring: TotemRing) =>
      lengths.map((length, at) => {
        const buffer = Buffer.alloc(length, at);
        return [ring.multicast(buffer, { safe: at % 2 === 0 }), buffer.fill(99)][0];
      });
    await Promise.all([...rings.flatMap(send), c.close()]);
    const read = (ring: TotemRing) => {
      let missing = 3 * lengths.length;
      return readUntil(ring, ({ kind }) => kind === 'message' && --missing === 0);
    };
    const [ofA, ofB] = (await Promise.all([a, b].map(read))).map((events) => events.map(lineOf));
    expect(ofA).to.deep.equal(ofB);
    expect(ofA!.filter((line) => line.startsWith('c '))).to.deep.equal(lengths.map((one, at) => `c ${at} ${one}`));
    await rejects(c.multicast('late'), { code: 'CLOSED' });
    await open({ ...OPTIONS, name: 'c' });
    expect((await membership(a, 'abc')).joined).to.deep.equal(['c']);
  });

  it('repeats no ring id after a restart, and misses no disk', async () => {
    const lines: string[] = [];
    const ids = new Set<string>();
    for (let run = 0; run < 3; run++) {
      const ring = await open({ logLevel: 'info', log: (line) => void lines.push(line) });
      ids.add((await membership(ring, 'local')).ringId);
      await ring.close();
    }
    expect(ids.size).to.equal(3);
    expect(lines.join()).to.contain('new membership').and.not.contain('disk');
  });

  it('slows an awaited sender down, and leaves the ring rather than skip an event that nobody reads', async () => {
    const ring = await open({});
    const block = Buffer.alloc(2 ** 20);
    let sent = 0;
    const flood = async (): Promise<void> => {
      for (; sent < 100; sent++) await ring.multicast(block);
    };
    await rejects(flood(), { code: 'LIMIT_EXCEEDED' });
    expect(sent).to.be.within(64, 70);
    let read = 0;
    await rejects(
      readUntil(ring, ({ kind }) => (read += Number(kind === 'message')) < 0),
      { code: 'LIMIT_EXCEEDED' },
    );
    expect(read).to.equal(64);
  });

  it('refuses bad options and messages with the remedy', async () => {
    const refused = (options: unknown, message: RegExp, code = 'INVALID_ARGUMENT') =>
      rejects(open(options as RingOptions), { code, message });
    await refused({ name: 'a', nodes: { a: '192.0.2.1', b: '192.0.2.2' } }, /^openRing: .*need a "key"/);
    await refused({ stateDir: '/x' }, /no option "stateDir"/);
    await refused({ totem: { host_timeout: 500 } }, /host_timeout needs a daemon/);
    await refused({ totem: { token: 'soon' } }, /^openRing: totem.token/);
    const ring = await open({ ...OPTIONS, name: 'a' });
    await refused({ ...OPTIONS, name: 'a' }, /another "port"/, 'ADDRESS_IN_USE');
    await rejects(ring.multicast(Buffer.alloc(2 ** 20 + 1)), { code: 'LIMIT_EXCEEDED' });
    await rejects(ring.multicast(7 as never), { code: 'INVALID_ARGUMENT' });
  });
});
