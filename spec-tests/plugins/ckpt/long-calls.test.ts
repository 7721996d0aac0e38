import { expect } from 'chai';
import { B_01_01, SA_TIME_END, SaError, SaErrorCode } from 'chorale/sdk';
import { finishSteps } from 'chorale/sdk/engine';
import { MAX_ID_BYTES } from '../../../plugins/ckpt/attributes.js';
import type { ChangeBatch } from '../../../plugins/ckpt/changes.js';
import { CkptLibrary } from '../../../plugins/ckpt/client.js';
import { WriteReply, WriteRequest } from '../../../plugins/ckpt/messages.proto.js';
import { LONG_DATAGRAM_BYTES, LONG_REQUEST_BYTES, Operations, PART_BYTES } from '../../../plugins/ckpt/protocol.js';
import { RecordLoader, stableRecordsOf } from '../../../plugins/ckpt/records.js';
import { RULES } from '../../../plugins/ckpt/rules.js';
import { Section } from '../../../plugins/ckpt/section.js';
import { CheckpointSpace } from '../../../plugins/ckpt/space.js';
import { A1, CkptCluster, READ, RWC, WRITE, bytes, text } from './cluster.js';
import { Rogue } from './rogue.js';

const SIZE = 4.5 * PART_BYTES;
/** Under the usual net.core.wmem_max. Linux doubles the limit, and subtracts 32 bytes. */
const DATAGRAM_BYTES = 2 * 212_992 - 32;
const LARGE = { ...A1, maxSectionSize: 40 * PART_BYTES, checkpointSize: 160 * PART_BYTES };

async function started() {
  const all = await CkptCluster.of([1, 2]);
  const checkpoint = await (await all.process(2)).open('C', LARGE);
  await all.create(checkpoint, 's', 'a'.repeat(SIZE));
  const rogue = new Rogue(all, all.ais.cluster.node(1).connect('ckpt'));
  await rogue.ask(Operations.open, { handle: 1, name: bytes('C'), flags: READ | WRITE, track: false });
  return { all, checkpoint, rogue };
}

describe('CKPT calls that exceed one message', function () {
  this.timeout(20_000);

  for (const change of ['a short write', 'a long write', 'an overwrite', 'a deletion'])
    it(`reads a section as it was at the call, although ${change} comes before the last part`, async () => {
      const { all, checkpoint, rogue } = await started();
      const { reply } = await rogue.ask(Operations.read, { handle: 1, elements: [{ id: bytes('s'), offset: 0 }] });
      if (change === 'an overwrite') await all.settled(checkpoint.sectionOverwrite('s', 'b'.repeat(SIZE)));
      else if (change === 'a long write') await all.write(checkpoint, 's', 'b'.repeat(SIZE));
      else if (change === 'a short write') await all.write(checkpoint, 's', 'b', SIZE - 1);
      else await all.settled(checkpoint.sectionDelete('s')).then(() => all.create(checkpoint, 's', 'b'));
      let read = text(reply!.data);
      while (read.length < SIZE)
        read += text((await rogue.ask(Operations.readRest, { rest: reply!.rest, offset: read.length })).reply!.data);
      expect([read === 'a'.repeat(SIZE), (await all.read(checkpoint, 's')).at(-1)]).to.deep.equal([true, 'b']);
    });

  it('applies a request whatever length its parts announce', async () => {
    const { all, checkpoint, rogue } = await started();
    const write = (letter: string): Uint8Array =>
      WriteRequest.encode({ handle: 1, elements: [{ id: bytes('s'), offset: 0, data: bytes(letter.repeat(SIZE)) }] });
    const { length } = write('b');
    for (const [transfer, size] of [0, 1, PART_BYTES + 1, length - 1, length, length + 1, 2 ** 50].entries()) {
      const body = write(`${transfer}`);
      for (let at = 0; at < length; at += PART_BYTES)
        await rogue.ask(Operations.part, { transfer, data: body.subarray(at, at + PART_BYTES), size });
      const { reply } = await rogue.ask(Operations.whole, { transfer, operation: Operations.write.id });
      expect(WriteReply.decode(reply!.reply).error).to.equal(SaErrorCode.OK);
      expect((await all.read(checkpoint, 's')) === `${transfer}`.repeat(SIZE), `announced ${size}`).to.equal(true);
    }
  });

  it('refuses a request that lacks a part, although the other parts are a valid one', async () => {
    const { all, checkpoint, rogue } = await started();
    const parts = ['b', 'c'].map((letter, offset) =>
      WriteRequest.encode({ handle: 1, elements: [{ id: bytes('s'), offset, data: bytes(letter) }] }),
    );
    const checked = { operation: Operations.write.id, size: parts[0]!.length + parts[1]!.length };
    const outcomes = [];
    for (const sent of [parts.slice(0, 1), parts.slice(1), parts]) {
      for (const data of sent) await rogue.ask(Operations.part, { transfer: 1, data, size: checked.size });
      const error = await rogue.error(Operations.whole, { transfer: 1, operation: Operations.whole.id, checked });
      outcomes.push([error, (await all.read(checkpoint, 's')).slice(0, 3)]);
    }
    const refused = [SaErrorCode.ERR_INVALID_PARAM, 'aaa'];
    expect(outcomes).to.deep.equal([refused, refused, [SaErrorCode.OK, 'bca']]);
  });

  it('writes once, and leaves no parts, beside a member that cannot check the length', async () => {
    const all = await CkptCluster.of([1, 2], { start: [1] });
    const { checksLength } = RULES;
    try {
      Object.assign(RULES, { checksLength: checksLength - 1 });
      all.ais.cluster.start(2);
    } finally {
      Object.assign(RULES, { checksLength });
    }
    await all.ais.quiet();
    const checkpoint = await (await all.process(1)).open('C', LARGE);
    const rogue = new Rogue(all, all.ais.cluster.node(1).connect('ckpt'));
    await rogue.ask(Operations.open, { handle: 1, name: bytes('C'), flags: WRITE, track: false });
    // A second creation would fail.
    await all.create(checkpoint, 's', 'a'.repeat(SIZE));
    await all.write(checkpoint, 's', 'b'.repeat(SIZE - 1));
    const data = WriteRequest.encode({ handle: 1, elements: [{ id: bytes('s'), offset: 0, data: bytes('c') }] });
    await rogue.ask(Operations.part, { transfer: 1, data, size: data.length });
    const whole = { transfer: 1, operation: Operations.whole.id };
    const checked = { operation: Operations.write.id, size: data.length };
    expect(await rogue.error(Operations.whole, { ...whole, checked })).to.equal(SaErrorCode.ERR_INVALID_PARAM);
    const again = { transfer: 1, operation: Operations.write.id };
    expect(await rogue.error(Operations.whole, again)).to.equal(SaErrorCode.ERR_INVALID_PARAM);
    expect((await all.read(await (await all.process(2)).open('C', null), 's')) === `${'b'.repeat(SIZE - 1)}a`).to.equal(
      true,
    );
  });

  it('discards the parts of a write whose last message the node refuses', async () => {
    const { all, checkpoint } = await started();
    const engine = all.ais.cluster.node(2).host.service('ckpt')!.engine as unknown as {
      state: CheckpointSpace;
      allow?: ((client: unknown, operation: number) => void) | undefined;
    };
    engine.allow = (_client, operation) => {
      if (operation !== Operations.whole.id) return;
      engine.allow = undefined;
      throw new SaError('ERR_TRY_AGAIN', 'the ring is busy');
    };
    expect(await all.outcome(() => checkpoint.sectionOverwrite('s', 'b'.repeat(SIZE)))).to.equal('TRY_AGAIN');
    expect([[...engine.state.transfers.values()], (await all.read(checkpoint, 's'))[0]]).to.deep.equal([[], 'a']);
  });

  it('keeps the parts of simultaneous writes apart, and lets the program reuse its buffer at once', async () => {
    const { all, checkpoint } = await started();
    const ids = ['w', 'x', 'y'];
    for (const id of ids) await all.create(checkpoint, id);
    const buffer = new Uint8Array(20 * PART_BYTES + 7);
    for (const round of [0, 3]) {
      const writes = ids.map((sectionId, at) => checkpoint.write([{ sectionId, dataBuffer: buffer.fill(round + at) }]));
      await all.settled(Promise.all(writes));
      for (const [at, sectionId] of ids.entries()) {
        const [read] = await all.settled(checkpoint.read([{ sectionId, dataBuffer: buffer.fill(9) }]));
        expect([read!.buffer === buffer.buffer, read!.length]).to.deep.equal([true, buffer.length]);
        expect(read!.every((byte) => byte === round + at)).to.equal(true);
      }
    }
  });

  it('keeps the parts of a request in a snapshot, although a section takes over the request and changes', () => {
    const space = new CheckpointSpace();
    const snapshot = () => finishSteps(stableRecordsOf(space, (stage) => new RecordLoader(stage)));
    space.transfers.part('1.1.1', 1, bytes('ab'), 4);
    const [readAtOnce, readLater] = [[...snapshot()], snapshot()];
    space.transfers.part('1.1.1', 1, bytes('cd'), 4);
    const { body } = finishSteps(space.transfers.take('1.1.1', 1))!;
    expect(text(body)).to.equal('abcd');
    body.fill(0);
    expect([...readLater]).to.deep.equal(readAtOnce);
  });

  it("frees the memory of a section's long request as soon as it is replaced, unless a snapshot has it", () => {
    const { transfers } = new CheckpointSpace();
    const section = new Section('s', SA_TIME_END);
    const takeOver = (letter: string): Uint8Array => {
      transfers.part('1.1.1', 1, bytes(letter.repeat(SIZE)), SIZE);
      const request = finishSteps(transfers.take('1.1.1', 1))!;
      expect(section.takeOver(request.body)).to.equal(true);
      request.free();
      return request.body;
    };
    const [first, second] = [takeOver('a'), takeOver('b')];
    const originals = new Map<Section, Section>();
    const snapshot = new WeakRef(originals);
    section.saveIn(snapshot);
    takeOver('c');
    expect([first.length, second.length, originals.size]).to.deep.equal([0, SIZE, 1]);
    expect([section.takeSaved(snapshot).data.at(-1), section.data.at(-1)]).to.deep.equal([...bytes('bc')]);
    expect(section.takeOver(new Uint8Array(SIZE)), 'other memory').to.equal(false);
  });

  it('lets the program reuse its buffer at once, although the write has to wait for the send queue', async () => {
    const all = await CkptCluster.of([1]);
    const checkpoint = await (await all.process()).open('C', LARGE);
    await all.create(checkpoint, 's');
    const buffer = new Uint8Array(2 * PART_BYTES).fill(1);
    // These fill the wire, so that the writes fill the send queue.
    const reads = Array.from({ length: 2000 }, () => checkpoint.read([{ sectionId: 's' }]));
    const writes = Array.from({ length: 24 }, () => checkpoint.sectionOverwrite('s', buffer));
    buffer.fill(2);
    await all.settled(Promise.all([...reads, ...writes]));
    expect((await all.read(checkpoint, 's')) === '\x01'.repeat(buffer.length)).to.equal(true);
  });

  it("lets the program reuse its buffer at once, although the write waits for the confirmation of the program's locks", async () => {
    const all = await CkptCluster.of([1]);
    const program = all.ais.cluster.program(1);
    const { clock, entropy } = program;
    const library = new CkptLibrary({ connect: (service) => program.connect(service), clock, entropy });
    const ckpt = await all.settled(library.initialize({}, B_01_01));
    const checkpoint = await all.settled(ckpt.checkpointOpen('C', LARGE, RWC, SA_TIME_END));
    await all.create(checkpoint, 's');
    let answer: boolean | Promise<boolean> = Promise.resolve().then(() => (answer = true));
    library.lockHolders.add({ confirm: () => answer });
    const buffer = bytes('kept');
    const shared = new Uint8Array(new SharedArrayBuffer(4));
    shared.set(buffer);
    const written = Promise.all([
      checkpoint.sectionOverwrite('s', buffer),
      checkpoint.write([{ sectionId: 's', dataBuffer: shared, dataOffset: 4 }]),
    ]);
    for (const reused of [buffer, shared]) reused.fill(0);
    await all.settled(written);
    expect(await all.read(checkpoint, 's')).to.equal('keptkept');
  });

  /** The longest message of a program that writes so many bytes. */
  async function longestMessage(size: number, hasDatagrams: boolean | undefined): Promise<number> {
    const all = await CkptCluster.of([1]);
    const program = all.ais.cluster.program(1);
    let longest = 0;
    const connect = async (service: string) => {
      const connection = await program.connect(service);
      const send = connection.send.bind(connection);
      connection.send = (message: Uint8Array) => {
        longest = Math.max(longest, message.length);
        send(message);
      };
      return Object.assign(connection, { hasDatagrams });
    };
    const library = new CkptLibrary({ connect, clock: program.clock, entropy: program.entropy });
    const ckpt = await all.settled(library.initialize({}, B_01_01));
    const attributes = { ...LARGE, maxSectionIdSize: MAX_ID_BYTES };
    const checkpoint = await all.settled(ckpt.checkpointOpen('C', attributes, RWC, SA_TIME_END));
    for (const id of ['s', 's'.repeat(MAX_ID_BYTES)]) {
      await all.create(checkpoint, id, 'a'.repeat(size));
      await all.settled(checkpoint.sectionOverwrite(id, 'b'.repeat(size)));
    }
    return longest;
  }

  it('sends no message that exceeds a datagram under the usual net.core.wmem_max', async () => {
    expect(await longestMessage(LONG_DATAGRAM_BYTES, true)).to.be.within(LONG_DATAGRAM_BYTES, DATAGRAM_BYTES);
    expect(await longestMessage(LONG_REQUEST_BYTES, true)).to.be.below(DATAGRAM_BYTES);
  });

  it('assumes datagrams for a connection that does not name its transport', async () => {
    expect(await longestMessage(LONG_REQUEST_BYTES, undefined)).to.be.below(DATAGRAM_BYTES);
  });

  it('sends a longer request whole over other transports', async () => {
    expect(await longestMessage(LONG_REQUEST_BYTES, false)).to.be.above(LONG_REQUEST_BYTES);
  });

  for (const call of ['a batch of changes with long ids', 'a read of many elements'])
    it(`answers ${call} in messages that fit such a datagram`, async () => {
      const all = await CkptCluster.of([1]);
      const program = all.ais.cluster.program(1);
      let longest = 0;
      const connect = async (service: string) => {
        const connection = await program.connect(service);
        const onEvent = connection.onEvent.bind(connection);
        connection.onEvent = (listener) =>
          onEvent((message) => {
            longest = Math.max(longest, message.length);
            listener(message);
          });
        return connection;
      };
      const library = new CkptLibrary({ connect, clock: program.clock, entropy: program.entropy });
      const ckpt = await all.settled(library.initialize({}, B_01_01));
      const attributes = { ...LARGE, maxSectionIdSize: MAX_ID_BYTES };
      const checkpoint = await all.settled(ckpt.checkpointOpen('C', attributes, RWC, SA_TIME_END));
      for (const letter of 'ab') await all.create(checkpoint, letter.repeat(60_000), '');
      await all.create(checkpoint, 's', 'a'.repeat(SIZE));
      if (call === 'a read of many elements') {
        const read = await all.settled(checkpoint.read(Array(60_000).fill({ sectionId: 's', dataSize: 128 })));
        expect(text(read.at(-1)!)).to.equal('a'.repeat(128));
      } else {
        const changes = await all.settled(checkpoint.track());
        const batch = (await all.settled(changes[Symbol.asyncIterator]().next())).value as ChangeBatch;
        expect(text(batch.sections.at(-1)!.data!)).to.equal('a'.repeat(SIZE));
      }
      expect(longest).to.be.within(PART_BYTES, DATAGRAM_BYTES);
    });

  it('leaves no byte of the old content after a shorter overwrite', async () => {
    const { all, checkpoint } = await started();
    await all.settled(checkpoint.sectionOverwrite('s', 'b'.repeat(SIZE - 3)));
    await all.write(checkpoint, 's', 'c', SIZE - 1);
    expect((await all.read(checkpoint, 's')).slice(-4)).to.equal('b\0\0c');
  });
});
