import { expect } from 'chai';
import { eventually } from '../../support/wait.js';
import { Lab, needsLab, type Daemon } from './lab.js';

const MESSAGES = 40;
const BYTES = 50_000;

/** What the kernel of a node's host has sent: packets, bursts that the card is to segment as one, and pieces of packets. */
function sentBy(daemon: Daemon): { packets: number; fragments: number } {
  const packets = Number(daemon.exec('cat', '/sys/class/net/eth0/statistics/tx_packets'));
  const counters = daemon.exec('nstat', '-asz', 'IpFragCreates', 'Ip6FragCreates');
  const fragments = [...counters.matchAll(/FragCreates\s+(\d+)/g)].reduce((sum, [, count]) => sum + Number(count), 0);
  return { packets, fragments };
}

describe('how many packets messages take', function () {
  this.timeout(120_000);
  needsLab(this);

  let lab: Lab;
  afterEach(() => lab?.close());

  for (const ipVersion of [4, 6] as const) {
    it(`IPv${ipVersion}: none is cut in pieces, and bursts leave as one again after a smaller MTU has passed`, async () => {
      lab = new Lab({ nodes: 2, transport: 'udpu', ipVersion });
      const [one] = lab.start('chorale', 'chorale') as [Daemon, Daemon];
      await lab.oneRing();
      const client = await one.client('packets');
      let sent = 0;
      const send = async () => {
        const before = sentBy(one);
        client.send(BYTES, MESSAGES);
        await client.delivered((sent += MESSAGES));
        const after = sentBy(one);
        return { packets: after.packets - before.packets, fragments: after.fragments - before.fragments };
      };
      const frames = (MESSAGES * BYTES) / 1400;
      const isShort = ({ packets }: { packets: number }): boolean => packets < frames / 3;
      const first = await send();
      expect(first.fragments).to.equal(0);
      expect(first).to.satisfy(isShort);
      one.exec('ip', 'link', 'set', 'eth0', 'mtu', '1300');
      expect((await send()).fragments).to.be.above(frames);
      one.exec('ip', 'link', 'set', 'eth0', 'mtu', '1500');
      await eventually('bursts that leave as one', async () => isShort(await send()));
    });
  }
});
