import { expect } from 'chai';
import type { Report } from '../../../../plugins/cman/qdisk/engine/report.js';
import { DiskState } from '../../../../plugins/cman/qdisk/layout-status.js';
import { statusText } from '../../../../plugins/cman/qdisk/status-text.js';

describe('qdisk: the status file', () => {
  const report: Report = {
    time: new Date(2026, 10, 21, 7, 59, 42).getTime() / 1000,
    node: 1,
    counts: true,
    score: 1,
    mostScore: 1,
    neededScore: 1,
    state: DiskState.MASTER,
    initializing: [],
    visible: [1, 2],
    master: 1,
    quorate: [1, 2],
  };

  it("has the original's lines", () => {
    expect(statusText(report)).to.equal(
      [
        'Time Stamp: Sat Nov 21 07:59:42 2026',
        'Node ID: 1',
        'Score: 1/1 (Minimum required = 1)',
        'Current state: Master',
        'Initializing Set: { }',
        'Visible Set: { 1 2 }',
        'Master Node ID: 1',
        'Quorate Set: { 1 2 }',
        '',
        '',
      ].join('\n'),
    );
  });

  it('says less while there is no master, and at the start', () => {
    const none = { ...report, state: DiskState.RUNNING, master: undefined };
    expect(statusText(none)).to.match(/Visible Set: .*\nMaster Node ID: \(none\)\n\n$/);
    expect(statusText({ ...none, state: DiskState.INITIALIZING, initializing: [1] })).to.match(
      /state: Initializing\nInitializing Set: \{ 1 \}\nVisible Set: .*\n\n$/,
    );
  });
});
