import { expect } from 'chai';
import { mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { requestMessage } from '../../../../core/client/protocol/client-message.js';
import { silentLogger } from '../../../../core/base/logger.js';
import { BlockFile } from '../../../../core/daemon/recorder/block-file.js';
import { BLOCK_HEADER_BYTES, DATA_BLOCK, MAGIC, Tag } from '../../../../core/daemon/recorder/format.js';
import {
  checkRecording,
  isInput,
  readRecording,
  RecordingError,
  type Recording,
} from '../../../../core/daemon/recorder/recording.js';
import { recordedInputs } from '../../../../core/daemon/recorder/recorded-inputs.js';
import { Replay, type ReplayOutcome } from '../../../../core/daemon/recorder/replay.js';
import { cpgPlugin } from '../../../../core/services/cpg/index.js';
import { DEFAULT_RING_PARAMETERS } from '../../../../core/totem/srp/parameters.js';
import { seededRandom } from '../../../support/ring-fake.js';
import { echo, type EchoTraits } from './echo.js';
import { RecordedCluster, replayed, stateOf } from './recorded-cluster.js';

const ignore = (): void => undefined;
const SILENT_CHANNEL = { respond: ignore, event: ignore, resume: ignore, end: ignore };

/** A recording of a node of two, with its kinds of inputs. */
async function record(): Promise<{ bytes: Buffer; state: unknown; kinds: Set<number> }> {
  const cluster = new RecordedCluster([1, 2], () => [echo()]);
  const kinds = new Set<number>();
  cluster.startAll();
  const recorder = cluster.recorders.get(1)!;
  const begin = recorder.begin.bind(recorder);
  recorder.begin = (tag) => {
    kinds.add(tag);
    begin(tag);
  };
  await cluster.formed(1, 2);
  const connection = cluster.node(1).connect('echo');
  for (let i = 0; i < 20; i++) {
    const answer = connection.request(requestMessage(0, i % 2 === 0 ? LONG : undefined));
    await cluster.clock.advance(100);
    await answer;
  }
  cluster.node(1).reform();
  for (let i = 0; i < 100; i++) {
    connection.send(requestMessage(1));
    await cluster.clock.advance(0.5);
  }
  await cluster.clock.advance(2000);
  // A false report, which the token refutes.
  cluster.witnesses.get(1)!.ended(2);
  await cluster.clock.advance(1200);
  connection.close();
  const port = cluster.node(1).clients.open('echo', { pid: 1, uid: 0, gid: 0 }, SILENT_CHANNEL);
  port.backlog!(1);
  port.exiting!();
  port.close();
  const grant = [{ services: ['echo'], read: [], write: [] }];
  cluster.node(1).clients.open('echo', { pid: 2, uid: 1000, gid: 1000, grant }, SILENT_CHANNEL).close();
  cluster.node(1).reconfigure(
    cluster.node(1).members.map((nodeId) => ({ nodeId, address: `10.0.0.${nodeId}` })),
    {
      ...DEFAULT_RING_PARAMETERS,
      tokenMs: 1500,
    },
  );
  await cluster.clock.advance(500);
  expect(cluster.node(1).dump()['services']).to.have.deep.nested.property('echo.heard', 120);
  void cluster.node(1).leave();
  await cluster.clock.advance(500);
  cluster.close();
  const bytes = readFileSync(cluster.file(1));
  const state = stateOf(cluster.node(1));
  cluster.dispose();
  return { bytes, state, kinds };
}

async function replayBytes(recording: Recording, traits: EchoTraits = {}): Promise<ReplayOutcome> {
  const replay = new Replay(recording, true);
  replay.begin({ loggerOf: () => silentLogger, plugins: [echo(traits)] });
  return replay.run();
}

/** Fills blocks. */
const LONG = new Uint8Array(20_000);

describe('a recorded node', () => {
  it('tells a transport which requests of a service it may merge, like any other node', async () => {
    const cluster = new RecordedCluster([1], () => [{ plugin: cpgPlugin() }]);
    try {
      cluster.startAll();
      await cluster.formed(1);
      const port = cluster.node(1).clients.open('cpg', { pid: 1, uid: 0, gid: 0 }, SILENT_CHANNEL);
      expect(port.merging).to.have.property('listId');
      expect(port.hasBulk).to.equal(true);
    } finally {
      cluster.dispose();
    }
  });
});

describe('a recording', () => {
  let bytes: Buffer;
  let state: unknown;
  let kinds: Set<number>;
  let directory: string;
  const path = (name: string): string => join(directory, name);
  const copy = (length = bytes.length): Uint8Array => Uint8Array.prototype.slice.call(bytes, 0, length);
  const refusal = (broken: Uint8Array): string => {
    try {
      parseRecording(broken, 'FILE');
    } catch (error) {
      expect(error).to.be.instanceOf(RecordingError);
      return (error as Error).message;
    }
    throw new Error('it was taken');
  };

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-recording-'));
    ({ bytes, state, kinds } = await record());
  });
  after(() => rmSync(directory, { recursive: true }));

  it('has every kind of input in it, and is replayed to the same state', async () => {
    // START came before anybody could look; commands and crashes are in the tests of daemons and clusters.
    // DISTURBED is only in recordings of 0.2.
    const absent: readonly number[] = [Tag.START, Tag.CRASH, Tag.COMMAND, Tag.DISTURBED];
    const expected = Object.values(Tag).filter((tag) => isInput(tag) && !absent.includes(tag));
    expect([...kinds].sort((a, b) => a - b)).to.deep.equal(expected);
    writeFileSync(path('whole'), bytes);
    const { node, outcome } = await replayed(path('whole'), [echo()]);
    expect(outcome.difference, JSON.stringify(outcome)).to.equal(undefined);
    expect(stateOf(node)).to.deep.equal(state);
  });

  for (const [what, traits, kind] of [
    ['answers', { answer: 'another' }, 'answers to clients'],
    ['messages', { sent: 'more' }, 'frames sent'],
    ['stored bytes', { stored: 'other' }, 'bytes stored'],
    ['questions', { asksClock: false }, 'inputs'],
  ] as const) {
    it(`shows that a replay has other ${what} than the recorded node`, async () => {
      const { difference } = await replayBytes(parseRecording(copy(), 'FILE'), traits);
      expect(difference).to.include({ kind });
      expect(difference!.timeUs).to.be.greaterThan(0).and.lessThan(10_000_000);
    });
  }

  it('that was cut off anywhere is replayed up to there, or refused', async () => {
    const random = seededRandom(7);
    let before = -1;
    for (const length of Array.from({ length: 24 }, () => random(bytes.length)).sort((a, b) => a - b)) {
      let recording: Recording;
      try {
        recording = parseRecording(copy(length), 'FILE');
      } catch (error) {
        expect((error as Error).message).to.match(/not a flight recording|cut off at its beginning/);
        continue;
      }
      expect(recording.stop).to.equal('cut off');
      const { difference, inputs } = await replayBytes(recording);
      expect(difference, `${length} bytes`).to.equal(undefined);
      expect(inputs).to.equal(recording.inputs).and.at.least(before);
      before = inputs;
    }
    expect(before).to.be.greaterThan(0);
  });

  it('with a changed byte ends before that block', async () => {
    const random = seededRandom(8);
    for (let run = 0; run < 12; run++) {
      const broken = copy();
      broken[MAGIC.length + random(broken.length - MAGIC.length)]! ^= 1 + random(255);
      let recording: Recording;
      try {
        recording = parseRecording(broken, 'FILE');
      } catch (error) {
        expect(error).to.be.instanceOf(RecordingError);
        continue;
      }
      expect((await replayBytes(recording)).difference).to.equal(undefined);
    }
  });

  it('that was written by an enemy is refused, or shows a difference, and harms nothing', async () => {
    const random = seededRandom(9);
    let refused = 0;
    let different = 0;
    for (let run = 0; run < 60; run++) {
      const broken = copy();
      for (let left = 1 + random(3); left > 0; left--) {
        // Behind the header and the long requests, most of the time.
        const at = run % 10 === 0 ? 40 + random(600) : broken.length - 1 - random(8000);
        broken[at] = random(256);
      }
      seal(broken);
      try {
        const { difference } = await replayBytes(parseRecording(broken, 'FILE'));
        if (difference !== undefined) different++;
      } catch (error) {
        if (run % 10 !== 0) expect(error, String((error as Error).stack)).to.be.instanceOf(RecordingError);
        refused++;
      }
    }
    expect(refused).to.be.greaterThan(0);
    expect(different).to.be.greaterThan(0);
  });

  it('is not any other file', () => {
    expect(refusal(new Uint8Array(0))).to.match(/FILE is not a flight recording/);
    expect(refusal(Uint8Array.from({ length: 5000 }, (_, i) => i & 0xff))).to.match(/is not a flight recording/);
    expect(refusal(copy(MAGIC.length))).to.match(/nothing of it can be replayed/);
    expect(() => readRecording(path('missing'))).to.throw(RecordingError, /cannot be read: ENOENT/);
    expect(() => readRecording(directory)).to.throw(RecordingError, /not a regular file/);
  });

  it('keeps its beginning and its newest part when it is full', async () => {
    const cluster = new RecordedCluster([1, 2], () => [echo()]);
    cluster.limit = 2 ** 20;
    cluster.startAll();
    await cluster.formed(1, 2);
    const connection = cluster.node(1).connect('echo');
    for (let i = 0; i < 150; i++) {
      void connection.request(requestMessage(0, Buffer.alloc(8000 + i * 7, `<${i}>`)));
      await cluster.clock.advance(30);
    }
    expect(cluster.node(1).dump()['recorder']).to.include({ state: 'overwriting' });
    cluster.close();
    expect(statSync(cluster.file(1)).size).to.be.at.most(cluster.limit);
    const recording = readRecording(cluster.file(1));
    const requests = (part: Parameters<typeof recordedInputs>[0]): number[] =>
      [...recordedInputs(part, 0, Infinity, true)]
        .filter(({ text }) => text.endsWith('request'))
        .map(({ bytes }) => Number(/<(\d+)>/.exec(Buffer.from(bytes!).toString())![1]));
    const newest = requests(recording.newest!);
    expect(newest)
      .to.have.length.within(10, 60)
      .and.deep.equal(newest.map((_, i) => 150 - newest.length + i));
    expect(requests(recording).slice(0, 3)).to.deep.equal([0, 1, 2]);
    expect(recording.stop).to.equal('closed');
    expect((await replayBytes(recording)).difference).to.equal(undefined);
    recording.close();
    cluster.dispose();
  });

  it('ends in good order if it is too small to keep two parts, and the node goes on', async () => {
    const cluster = new RecordedCluster([1, 2], () => [echo()]);
    cluster.limit = 200_000;
    cluster.startAll();
    await cluster.formed(1, 2);
    const connection = cluster.node(1).connect('echo');
    for (let i = 0; i < 20; i++) {
      void connection.request(requestMessage(0, LONG));
      await cluster.clock.advance(50);
    }
    expect(cluster.stops.join()).to.match(/has stopped \(full\): the file has reached its limit of 200000 bytes/);
    cluster.close();
    expect(statSync(cluster.file(1)).size).to.be.at.most(200_000);
    expect(cluster.node(1).dump()['recorder']).to.include({ state: 'full' });
    const recording = readRecording(cluster.file(1));
    expect(recording.stop).to.equal('full');
    expect((await replayBytes(recording)).difference).to.equal(undefined);
    expect(cluster.node(1).state).to.equal('operational');
    cluster.dispose();
  });

  it('never takes the place of what is no file', () => {
    symlinkSync('/dev/null', path('link'));
    const open = (name: string) => (): BlockFile => new BlockFile(name, 1e6, () => undefined);
    expect(open(path('link'))).to.throw(/exists and is not a regular file/);
    expect(open('/dev/null')).to.throw(/exists and is not a regular file/);
  });
});

/** Gives every data block the CRC of its bytes again. */
function seal(file: Uint8Array): void {
  const view = new DataView(file.buffer, file.byteOffset, file.byteLength);
  for (let at = MAGIC.length; at + BLOCK_HEADER_BYTES <= file.length;) {
    const size = view.getUint32(at + 4, true);
    const start = at + BLOCK_HEADER_BYTES;
    if (view.getUint32(at, true) !== DATA_BLOCK || start + size > file.length) return;
    view.setUint32(at + 12, crc32(file.subarray(start, start + size)), true);
    at = start + size;
  }
}

function parseRecording(bytes: Uint8Array, name: string): ReturnType<typeof checkRecording> {
  const chunk = (position: number, length: number): Uint8Array => bytes.subarray(position, position + length);
  return checkRecording(chunk, () => undefined, name);
}
