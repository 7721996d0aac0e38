import { expect } from 'chai';
import * as fc from 'fast-check';
import { formatLine, formatTime, type LogLine } from '../../../../core/base/log-line.js';
import { LogTarget } from '../../../../core/daemon/log/log-target.js';
import { IDENTITY, MemorySink } from './sinks.js';

const at = new Date(2026, 10, 1, 7, 3, 9, 45).getTime();
const line = (text: string, rank = 5, subsystem = 'TOTEM'): LogLine => ({
  timeMs: at,
  rank,
  subsystem,
  text,
  facility: 3,
});

describe('a line of the log', () => {
  it("looks like Corosync's in a file", () => {
    expect(formatLine(line('text'), 'file', 'on', IDENTITY)).to.equal(
      'Nov 01 07:03:09 [1234] n1 choraled notice  [TOTEM ] text',
    );
  });

  it("looks like Corosync's on standard error", () => {
    expect(formatLine(line('text', 4, 'VOTEQ'), 'stderr', 'hires', IDENTITY)).to.equal(
      'Nov 01 07:03:09.045 warning [VOTEQ ] text',
    );
    expect(formatLine(line('text', 6, 'QUORUM'), 'stderr', 'off', IDENTITY)).to.equal('info    [QUORUM] text');
  });

  it('has facility and severity in the system log; debug arrives as info', () => {
    expect(formatLine(line('a', 3), 'syslog', 'on', IDENTITY)).to.equal('<27>[TOTEM ] a');
    expect(formatLine({ ...line('a', 7), facility: 16 }, 'syslog', 'on', IDENTITY)).to.equal('<134>[TOTEM ] a');
    expect(formatLine(line('a', 8), 'syslog', 'on', IDENTITY)).to.equal('<31>[TOTEM ] a');
  });

  it('pads the day', () => {
    expect(formatTime(at, 'on')).to.equal('Nov 01 07:03:09');
  });

  it('cannot be ended or coloured by what it quotes', () => {
    expect(formatLine(line('a\nb\r\x1b[31mc\u2028\td'), 'stderr', 'off', IDENTITY)).to.equal(
      'notice  [TOTEM ] a\\x0ab\\x0d\\x1b[31mc\\xe2\\x80\\xa8\td',
    );
  });
});

describe('the queue of a target', () => {
  it('keeps 8192 lines in order and counts the others as lost, whatever went through it before', async () => {
    await fc.assert(
      fc.property(fc.nat(200), fc.nat(7), async (before, surplus) => {
        const sink = new MemorySink();
        const target = new LogTarget(
          sink,
          ({ text }) => text,
          () => undefined,
        );
        const texts = Array.from({ length: before + 8192 + surplus }, (_, index) => String(index));
        for (const text of texts.slice(0, before)) target.push(line(text));
        await target.flush();
        for (const text of texts.slice(before)) target.push(line(text));
        await target.close();
        expect(sink.lines).to.deep.equal(texts.slice(0, before + 8192));
        expect(target.lost).to.equal(surplus);
      }),
      { numRuns: 5, examples: [[0, 1]] },
    );
  });
});
