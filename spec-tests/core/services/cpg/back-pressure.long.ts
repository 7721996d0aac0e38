// @cpus 1
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { Lab, needsLab, type Daemon, type Kind } from '../../../system/interop/lab.js';
import { eventually } from '../../../support/wait.js';
import { Member, compileMember } from './paced-program.js';

const KIB = 1024;
/** As in paced-member.c. */
const STATE_BYTES = 128 * KIB * KIB;
const MAX_STATE_MESSAGES = 150_000;
const PATIENCE_MS = 180_000;
/** Runs of one engine differ by this factor. */
const NOISE = 1.1;

type Scenario = (one: Daemon, two: Daemon, three: Daemon) => Promise<number>;

describe('healthy libcpg programs, in turns with Corosync and with default limits @alone', function () {
  needsLab(this);
  this.timeout(900_000);
  const members: Member[] = [];

  async function measure(kind: Kind, scenario: Scenario): Promise<number> {
    const lab = new Lab({ nodes: 3, transport: 'udpu', token: 5000 });
    try {
      compileMember(lab);
      const [one, two, three] = lab.start(kind, kind, kind);
      await lab.oneRing(PATIENCE_MS);
      const result = await scenario(one!, two!, three!);
      expect(members.map(({ errors }) => errors).join('')).to.equal('');
      if (kind === 'chorale') for (const { counts } of members) expect(counts!.longestMs).to.be.below(1000);
      return result;
    } finally {
      for (const { child } of members.splice(0)) child.kill('SIGKILL');
      await lab.close();
    }
  }

  /** Chorale's result divided by Corosync's. */
  async function ratioOf(unit: string, scenario: Scenario): Promise<number> {
    const corosync = await measure('corosync', scenario);
    const chorale = await measure('chorale', scenario);
    console.log(`      Corosync ${corosync} ${unit}, Chorale ${chorale} ${unit}`);
    return chorale / corosync;
  }

  async function begin(...all: Member[]): Promise<void> {
    members.push(...all);
    await eventually('the joins', () => all.every(({ counts }) => counts), PATIENCE_MS);
    // A member that saw the last of these joins after its signal would take it for the newcomer's.
    await sleep(500);
    for (const { child } of all) child.kill('SIGUSR1');
  }

  // pmxcfs retries after 100 ms, and dlm_controld after 1 ms.
  for (const [senders, bytes, retryMs] of [
    [1, 64 * KIB, 100],
    [1, KIB * KIB, 100],
    [1, 64, 1],
    [3, 64 * KIB, 1],
  ] as const) {
    const count = Math.min(STATE_BYTES / bytes, MAX_STATE_MESSAGES);
    it(`join no slower when ${senders} of them send ${count} messages of ${bytes} bytes from a callback`, async () => {
      const ratio = await ratioOf('ms', async (...daemons) => {
        await begin(...daemons.slice(0, senders).map((daemon) => new Member(daemon, 'state', 1000 * retryMs, bytes)));
        const began = performance.now();
        members.push(new Member(daemons[2], 'read', 0));
        const hasAll = ({ counts }: Member): boolean => counts?.received === senders * count;
        await eventually('the state', () => members.every(hasAll), PATIENCE_MS);
        return Math.round(performance.now() - began);
      });
      expect(ratio).to.be.below(NOISE);
    });
  }

  it('keep 80 % of their rate beside a sick reader, which is named', async () => {
    const ratio = await ratioOf('messages', async (one, two, three) => {
      const writers = [one, one, two, two].map((daemon) => new Member(daemon, 'write', 100_000, 128 * KIB));
      const reader = new Member(three, 'read', 3_000_000);
      await begin(reader, ...writers);
      await sleep(40_000);
      if (one.kind === 'chorale')
        expect(one.output.text).to.match(new RegExp(`process ${reader.child.pid} on node 3 \\S+ reads too slowly`));
      return writers.reduce((sum, { counts }) => sum + counts!.sent, 0);
    });
    expect(ratio).to.be.above(0.8);
  });
});
