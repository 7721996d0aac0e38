import { expect } from 'chai';
import { FollowedProgram } from '../../../core/daemon/process-helper/followed-program.js';
import { ProcessScan } from '../../../core/daemon/process-helper/process-scan.js';

describe("the scans of the machine's processes", () => {
  it('are shared by programs that have started at different times', async () => {
    const scan = new ProcessScan();
    const tree = {
      subreapers: [],
      isReporting: () => false,
      hasFailed: () => false,
      lastExit: () => ({ exitCode: 1, isDetached: false }),
    };
    const programs: FollowedProgram[] = [];
    let scans = 0;
    for (let now = 0; now < 200_000; now += 250) {
      if (programs.length < 40) programs.push(new FollowedProgram(tree, [], now));
      const due = programs.filter((program) => program.needsScan(now));
      for (const program of due) await program.review(scan, now);
      if (now >= 100_000 && due.length > 0) scans++;
    }
    expect(scans).to.be.within(10, 13);
  });
});
