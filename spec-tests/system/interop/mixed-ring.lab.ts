// @cpus 1
import { expect } from 'chai';
import { LONG, times } from '../../support/effort.js';
import { clientsOf, flood } from './flood.js';
import { Lab, needsLab, type Daemon, type Kind } from './lab.js';

const SIZES = [1, 1024, 100 * 1024, 1024 * 1024];
const FLOOD_SECONDS = times(64);

interface Mix {
  readonly kinds: readonly Kind[];
  readonly first: Kind;
}

/** Which daemon is on hosts (and so node ids) 1, 2, 3, and whose daemons start first. */
const MIXES: readonly Mix[] = [
  { kinds: ['chorale', 'corosync', 'corosync'], first: 'corosync' },
  { kinds: ['corosync', 'chorale', 'corosync'], first: 'chorale' },
  { kinds: ['corosync', 'corosync', 'chorale'], first: 'corosync' },
  { kinds: ['chorale', 'chorale', 'corosync'], first: 'chorale' },
  { kinds: ['corosync', 'chorale', 'chorale'], first: 'corosync' },
  { kinds: ['chorale', 'corosync'], first: 'chorale' },
  { kinds: ['corosync', 'chorale'], first: 'corosync' },
];

/** The long tests run every mix on every transport. Other runs use one mix for each transport. */
const TRANSPORTS = [
  { shortMix: MIXES[4]!, carrier: { transport: 'udpu' } },
  { shortMix: MIXES[2]!, carrier: { transport: 'udp' } },
  { shortMix: MIXES[6]!, carrier: { transport: 'knet' } },
  {
    shortMix: MIXES[3]!,
    carrier: { transport: 'knet', networks: 2, mixedFamilies: true, encryption: ['aes256', 'sha256'] },
  },
] as const;

for (const { shortMix, carrier } of TRANSPORTS) {
  const { transport } = carrier;
  const title = 'encryption' in carrier ? `${transport}, encrypted, on an IPv4 and an IPv6 network` : transport;
  describe(`a ring of Chorale and Corosync 3.1.7 nodes on ${title}`, function () {
    this.timeout(300_000);
    needsLab(this);

    let lab: Lab;
    afterEach(() => lab?.close());

    /** Starts the daemons of the kind that comes first, waits for their ring, then starts the others. */
    async function cluster({ kinds, first }: Mix, token = 1000): Promise<Daemon[]> {
      lab = new Lab({ nodes: kinds.length, ...carrier, token });
      const daemons = kinds.map((kind, i) => lab.daemon(i + 1, kind));
      for (const daemon of daemons) if (daemon.kind === first) daemon.start();
      await lab.oneRing();
      for (const daemon of daemons) if (daemon.kind !== first) daemon.start();
      await lab.oneRing();
      return daemons;
    }

    for (const mix of LONG ? MIXES : [shortMix]) {
      const name = `${mix.kinds.join(', ')} (${mix.first} first)`;
      it(`${name}: one ring, messages of all sizes in one order, leave, kill, split and merge`, async () => {
        const daemons = await cluster(mix);
        const everybody = daemons.map((daemon) => daemon.host);

        for (const daemon of daemons.filter(({ kind }) => kind === 'corosync')) {
          const status = daemon.exec('corosync-quorumtool', '-s');
          expect(status).to.match(new RegExp(`^Ring ID:\\s+${await daemons[0]!.on(everybody)}$`, 'm'));
          expect(status).to.match(/^Quorate:\s+Yes$/m);
          expect(status).to.match(new RegExp(`^Total votes:\\s+${daemons.length}$`, 'm'));
        }

        const clients = await clientsOf(daemons, 'sizes');
        for (const size of SIZES) for (const client of clients) client.send(size, 3);
        const count = SIZES.length * 3 * clients.length;
        await Promise.all(clients.map((client) => client.delivered(count, 60_000)));
        for (const client of clients) {
          expect(client.deliveries()).to.deep.equal(clients[0]!.deliveries());
          expect((await client.report()).errors).to.equal(0);
        }

        for (const [how, signal] of [
          ['gracefully', 'SIGTERM'],
          ['killed', 'SIGKILL'],
        ] as const) {
          for (const kind of ['chorale', 'corosync'] as const) {
            const leaver = daemons.find((daemon) => daemon.kind === kind)!;
            const rest = daemons.filter((daemon) => daemon !== leaver);
            // A Corosync node that is stopped may still tell that its processes ended (5) before it is gone (3).
            const reasons = kind === 'corosync' && how === 'gracefully' ? [3, 5] : [3];
            const [watcher] = await clientsOf([rest[0]!, leaver], `${kind} ${how}`);
            leaver.signal(signal);
            await leaver.ended();
            await Promise.all(rest.map((daemon) => daemon.on(rest.map(({ host }) => host))));
            await watcher!.change(({ left }) =>
              left.some(({ node, reason }) => node === leaver.host && reasons.includes(reason)),
            );
            leaver.start();
            await lab.oneRing().catch((error: Error) => {
              throw new Error(`after ${kind} left ${how}: ${error.message}`);
            });
          }
        }

        lab.split([1], everybody.slice(1));
        await Promise.all(daemons.map((daemon, i) => daemon.on(i === 0 ? [1] : everybody.slice(1))));
        lab.heal();
        await lab.oneRing();
      });
    }

    it(`loses, repeats and reorders nothing in a flood from both sides for ${FLOOD_SECONDS} s`, async () => {
      // A busy machine can starve a node for seconds, and the sides of the resulting partition rightly deliver different messages.
      const daemons = await cluster({ kinds: ['chorale', 'corosync'], first: 'corosync' }, 10_000);
      const clients = await clientsOf(daemons, 'flood');
      const { total, reports } = await flood(clients, FLOOD_SECONDS);
      expect(reports[1]!.digest).to.equal(reports[0]!.digest);
      for (const report of reports) expect(report.errors).to.equal(0);
      const retransmissions = daemons[1]!.exec('corosync-cmapctl', '-m', 'stats', 'stats.srp.mcast_retx');
      const retransmitted = Number(/= (\d+)/.exec(retransmissions)?.[1]);
      expect(retransmitted, 'retransmissions by Corosync').to.be.below(total / 10);
      console.log(`      ${total} messages of 1000 bytes in ${FLOOD_SECONDS} s, ${retransmitted} retransmitted`);
    });
  });
}

describe('a ring with a Corosync 3.1.7 node whose recovery has failed', function () {
  this.timeout(120_000);
  needsLab(this);

  let lab: Lab;
  afterEach(() => lab?.close());

  it('synchronizes, although that node installs the next ring too early', async () => {
    lab = new Lab({ nodes: 2, transport: 'udpu', token: 1000 });
    const [corosync, chorale] = [lab.daemon(1, 'corosync').start(), lab.daemon(2, 'chorale')];
    await corosync.on([1]);
    // Node 2 installs the ring at its fourth visit, and then passes on the token (type 0) with the token_seq 7.
    lab.firewall(1, 'iifname != "lo" udp dport 5405 @th,88,8 0 @th,200,32 0x07000000 drop');
    const { output, name } = chorale.start();
    await output.find(/A new membership \(1\./, 0, name);
    await output.find(/A new membership \(1\./, output.count, name);
    lab.heal();
    await lab.oneRing(20_000);
  });
});
