// @needs vde_switch wirefilter
// @cpus 1
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { configurationText } from '../../../system/interop/lab-configuration.js';
import { Lab, needsLab, type Client, type Daemon } from '../../../system/interop/lab.js';
import { eventually } from '../../../support/wait.js';
import { PATIENCE_MS, connected } from './ring-views.js';

const RINGS = ['a', 'b', 'c', 'd'];
const NODES_EACH = 4;
const COROSYNC_HOST = 4;
const BACKBONE = 1;
/** Sixteen daemons share the CPUs. */
const TOKEN_MS = 5000;

const ringOf = ({ host }: Daemon): string => RINGS[Math.floor((host - 1) / NODES_EACH)]!;

describe('4 rings of 4 daemons, one of them Corosync', function () {
  needsLab(this);
  this.timeout(900_000);
  let lab: Lab;
  let chorale: Daemon[];
  let lossPercent = 0;
  let groups = 0;

  before(async () => {
    const shared = { transport: 'udpu', token: TOKEN_MS } as const;
    lab = new Lab({ ...shared, nodes: RINGS.length * NODES_EACH, networks: 2 });
    const listed = RINGS.map((name) => `ring {\nname: ${name}\n}`).join('\n');
    for (let host = 1; host <= RINGS.length * NODES_EACH; host++) {
      const daemon = lab.daemon(host, host === COROSYNC_HOST ? 'corosync' : 'chorale');
      const own = `name: ${ringOf(daemon)}\nkeyfile: ${lab.keyFile}\nwide: wide*\nlisten: 10.78.0.0/24\ntoken: ${TOKEN_MS}`;
      const ring = {
        nodes: NODES_EACH,
        firstId: host - ((host - 1) % NODES_EACH),
        sections: [`rings {\n${own}\n${listed}\n}`],
      };
      daemon.configuration = lab.file(`${host}.conf`);
      writeFileSync(daemon.configuration, configurationText({ ...shared, ...ring }, lab.keyFile));
      daemon.start();
    }
    chorale = lab.daemons.filter(({ kind }) => kind === 'chorale');
    await lab.daemons[COROSYNC_HOST - 1]!.on([1, 2, 3, 4], PATIENCE_MS);
  });
  after(() => lab.close());

  /** A libcpg program on each Chorale node, all in a new wide group. */
  async function joined(): Promise<Client[]> {
    await connected(chorale);
    const group = `wide${++groups}`;
    const clients = await Promise.all(chorale.map((daemon) => daemon.client(group, 'corosync')));
    for (const client of clients) await client.change(({ members }) => members.length === clients.length, PATIENCE_MS);
    return clients;
  }

  /** Each client sends while `fault` runs. Returns how many messages each has sent. */
  async function sendDuring(clients: readonly Client[], fault: () => Promise<unknown>): Promise<number> {
    let sent = 0;
    const sending = setInterval(() => {
      for (const client of clients) client.send(1000);
      sent++;
    }, 200);
    try {
      await sleep(1000);
      await fault();
      await sleep(1000);
    } finally {
      clearInterval(sending);
    }
    return sent;
  }

  async function expectOneDigest(clients: readonly Client[], sent: number): Promise<void> {
    const last = clients.map(({ daemon }) => `${daemon.host}:${sent - 1}:1000`);
    for (const client of clients) {
      await eventually(
        `all messages at node ${client.daemon.host}`,
        () => last.every((one) => client.deliveries().includes(one)),
        PATIENCE_MS,
      );
    }
    const reports = await Promise.all(clients.map((client) => client.report()));
    expect(
      new Set(reports.map(({ delivered, digest }) => `${delivered} ${digest}`)).size,
      JSON.stringify(reports),
    ).to.equal(1);
  }

  /** Filters the backbone's network: the loss, and all between the ring `cutOff` and the others. */
  function filter(cutOff?: string): void {
    const loss = lossPercent === 0 ? [] : [`iifname "eth${BACKBONE}" numgen random mod 100 < ${lossPercent} drop`];
    for (const daemon of chorale) {
      const others = chorale.filter((other) => (ringOf(other) === cutOff) !== (ringOf(daemon) === cutOff));
      const cuts = others.map(({ host }) => `ip saddr 10.78.0.${host} drop`);
      lab.firewall(daemon.host, ...loss, ...cuts);
    }
  }

  function scenarios(): void {
    it('have one digest, and lose no other member, while the active gateway of each ring is killed', async () => {
      const clients = await joined();
      const killed: Daemon[] = [];
      const sent = await sendDuring(clients, async () => {
        for (const ring of RINGS) {
          const views = await connected(chorale.filter(({ running }) => running));
          const { activeGateway } = views.find((view) => view.ring === ring)!;
          killed.push(lab.daemons[activeGateway - 1]!);
          await killed.at(-1)!.kill();
        }
        await connected(chorale.filter(({ running }) => running));
      });
      const survivors = clients.filter(({ daemon }) => daemon.running);
      await expectOneDigest(survivors, sent);
      for (const client of survivors) {
        expect(client.changes().flatMap(({ left }) => left.map(({ node }) => node))).to.deep.equal(
          killed.map(({ host }) => host),
        );
        expect((await client.report()).errors).to.equal(0);
      }
      for (const client of clients) client.end();
      for (const daemon of killed) daemon.start();
    });

    it('have one digest on each side while a ring is cut off, and one again when it has returned', async () => {
      const clients = await joined();
      const sides = [true, false].map((isCut) => clients.filter(({ daemon }) => (ringOf(daemon) === 'a') === isCut));
      const daemonsOf = (side: readonly Client[]): Daemon[] => side.map(({ daemon }) => daemon);
      const stockRing = await lab.daemons[COROSYNC_HOST - 1]!.on([1, 2, 3, 4]);
      let sent = await sendDuring(clients, async () => {
        filter('a');
        const views = await Promise.all(sides.map((side) => connected(daemonsOf(side))));
        expect(views.map(([view]) => view!.majority!.hasMajority)).to.deep.equal([false, true]);
      });
      for (const side of sides) await expectOneDigest(side, sent);
      filter();
      await connected(chorale);
      for (const client of clients)
        await eventually('the merge', () => client.changes().at(-1)!.members.length === clients.length, PATIENCE_MS);
      clients[0]!.say('mark');
      sent += await sendDuring(clients, () => sleep(0));
      await expectOneDigest(clients, sent);
      expect(await lab.daemons[COROSYNC_HOST - 1]!.on([1, 2, 3, 4]), "the cut ring's own membership").to.equal(
        stockRing,
      );
      for (const client of clients) client.end();
    });
  }

  describe('on a LAN', scenarios);

  describe('with 50 ms of delay and 1 % loss on the backbone', () => {
    before(() => {
      for (const { host } of chorale) lab.delay(host, 50, BACKBONE);
      lossPercent = 1;
      filter();
    });
    scenarios();
  });
});
