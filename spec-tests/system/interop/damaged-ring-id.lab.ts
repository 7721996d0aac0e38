import { expect } from 'chai';
import { Lab, needsLab } from './lab.js';

describe('a damaged ring id file', function () {
  this.timeout(180_000);
  needsLab(this);
  let lab: Lab;
  afterEach(() => lab?.close());

  it('keeps its node from no ring, and no other node has to stop: with Corosync, which counts on from the new ids', async () => {
    lab = new Lab({ nodes: 3, transport: 'udpu' });
    const [one, two, three] = lab.start('chorale', 'corosync', 'corosync');
    await lab.oneRing();
    one!.exec('sh', '-c', 'printf garbage! > /var/lib/corosync/ringid_1');
    await one!.kill();
    await two!.on([2, 3]);
    one!.start();
    const ring = await lab.oneRing();
    await one!.output.find(/ringid_1 in the state directory\) is damaged: .*no node has to be stopped/, 0, one!.name);
    const seqOf = (ringId: string): number => parseInt(ringId.split('.')[1]!, 16);
    expect(seqOf(ring)).to.be.greaterThan(1000);
    const next = await three!.kill().then(() => two!.on([1, 2]));
    // A slow disk is the only reason for a second random sequence.
    const slowDisk = new RegExp(`random ring sequence ${seqOf(next)},.* the state directory in time`);
    if (seqOf(next) !== seqOf(ring) + 4) await one!.output.find(slowDisk, 0, one!.name);
    three!.start();
    const whole = seqOf(await lab.oneRing());
    expect(whole).to.be.greaterThan(seqOf(next));
    await one!.kill();
    expect(seqOf(await two!.on([2, 3])), 'the sequence that Corosync chooses').to.be.greaterThan(whole);
  });
});
