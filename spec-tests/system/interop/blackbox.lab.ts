import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { flightData } from '../../../core/daemon/monitoring/overview/flight-data.js';
import { Lab, needsLab, type Daemon } from './lab.js';
import { execFileSync } from '../../support/commands.js';

describe("Corosync's black box", function () {
  this.timeout(60_000);
  needsLab(this);

  it("has a Chorale node's last lines: corosync-blackbox", async () => {
    const lab = new Lab({ nodes: 1, transport: 'udpu' });
    try {
      const [node] = lab.start('chorale') as [Daemon];
      await node.on([1]);
      const lines = node.exec('corosync-blackbox').split('\n');
      const shown = lines.filter((line) => line.includes('A new membership (1.'));
      expect(shown).to.have.length(1);
      expect(shown[0]).to.match(/^notice {2}\w{3} \d\d \d\d:\d\d:\d\d(\.\d+)? TOTEM/);
    } finally {
      await lab.close();
    }
  });

  it('shows every text, long, empty or foreign, as many lines as a daemon keeps', () => {
    const directory = mkdtempSync(join(tmpdir(), 'chorale-blackbox-'));
    try {
      const texts = ['', '100 %s %n', 'a\0b', `${'x'.repeat(600)}€${'y'.repeat(600)}`, 'Ünïcödé 語'];
      const many = Array.from({ length: 4096 }, (_, i) => texts[i] ?? `line ${i} ${'z'.repeat(i % 900)}`);
      const lines = many.map((text, i) => ({
        number: i + 1,
        timeMs: 1_700_000_000_123 + i,
        rank: 6,
        subsystem: 'MAIN',
        text,
        facility: 3,
      }));
      const file = join(directory, 'fdata');
      writeFileSync(file, flightData(lines));
      const out = execFileSync('qb-blackbox', [file], { encoding: 'utf8', maxBuffer: 1 << 26 });
      const said = out.split('\n').flatMap((line) => /^info .* MAIN\(0\):0: (.*)$/.exec(line)?.[1] ?? []);
      expect(said.join('')).to.equal(many.map((text) => (text === '' ? ' ' : text.replace('\0', ' '))).join(''));
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
