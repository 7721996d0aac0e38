import { expect } from 'chai';
import {
  BLOCK_BYTES,
  BLOCK_HEADER_BYTES,
  decodeHeader,
  encodeBlock,
} from '../../../../core/replication/storage/blocks.js';
import { FORMAT_VERSION, RECORD_HEADER_BYTES } from '../../../../core/replication/storage/format.js';
import { range } from '../../../support/effort.js';
import { LogBench, bytesOf } from './log-bench.js';

describe('the recovery of the write-ahead log', () => {
  let bench: LogBench;
  beforeEach(() => void (bench = new LogBench()).open());

  it('keeps entries of several blocks after the snapshot when a repair rewrites the files', () => {
    const texts = [...'abcde'].map((letter) => letter.repeat(BLOCK_BYTES / 2));
    bench.store('first');
    for (const text of texts) bench.log.append(1, bytesOf(text));
    bench.log.repair();
    bench.wait<string | undefined>((done) => bench.log.saveSnapshot(1, [bytesOf('first')], done));
    bench.store('f', 'g');
    expect(bench.open(true).state).to.equal('intact');
    expect(bench.entries.join() === [...texts, 'f', 'g'].join(), 'the same entries').to.equal(true);
  });

  it('neither takes a later format for an empty log, nor changes its file', () => {
    bench.store('a');
    bench.crash(true);
    const [path, stored] = [...bench.files][0]!;
    const later = stored.slice();
    const file = range(0, 10).find((number) => decodeHeader(later, number, 0))!;
    const body = later.slice(BLOCK_HEADER_BYTES, BLOCK_HEADER_BYTES + decodeHeader(later, file, 0)!.length);
    body[RECORD_HEADER_BYTES] = FORMAT_VERSION + 1;
    later.set(Buffer.concat(encodeBlock(file, 0, [body])));
    bench.disk.volume.put(path, later.slice());
    const { state, problem } = bench.open();
    expect(`${state}: ${problem}`).to.match(/^damaged: .*a later version of Chorale/);
    bench.run(5000);
    expect(Buffer.compare(bench.files.get(path)!, later)).to.equal(0);
  });
});
