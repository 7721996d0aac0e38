import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { configurationText } from '../../../system/interop/lab-configuration.js';
import { Lab, needsLab, type Client, type Daemon } from '../../../system/interop/lab.js';
import { SUPPORTED_RELEASES } from '../../../system/released/releases.js';
import { eventually } from '../../../support/wait.js';
import { needsReleases, releasedDaemon } from '../../../system/released/builds.js';
import { PATIENCE_MS, connected, viewOf } from './ring-views.js';

const SHARED = { transport: 'udpu', token: 5000 } as const;
/** Ring a has the hosts 1 to 3, and ring b 4 to 6. Hosts 3 and 6 are never gateways. */
const HOSTS = [1, 2, 3, 4, 5, 6];
const ORDERS = { 'gateways first, ring by ring': HOSTS, 'members first, the rings in turns': [6, 3, 5, 2, 4, 1] };

for (const { version, commit } of SUPPORTED_RELEASES)
  describe(`a rolling upgrade of two rings from release ${version}, under traffic`, function () {
    testRelease(this, commit);
  });

function testRelease(suite: Mocha.Suite, commit: string): void {
  needsLab(suite);
  needsReleases(commit);
  suite.timeout(1_200_000);
  let lab: Lab;
  let sending: NodeJS.Timeout;
  /** Each step has its own message length, because a new program numbers its messages from 0 again. */
  let bytes = 1000;
  /** By host: its program in the group `news`, and the number of messages that it has sent. */
  let programs: Map<number, { readonly client: Client; sent: number }>;

  const daemonOf = (host: number): Daemon => lab.daemons[host - 1]!;

  function configure(host: number, wide: string): void {
    const own = `name: ${host <= 3 ? 'a' : 'b'}\nlisten: 10.${host % 3 === 0 ? 99 : 78}.0.0/24\nwide: ${wide}`;
    const sections = [`rings {\n${own}\nkeyfile: ${lab.keyFile}\ntoken: ${SHARED.token}\n}`];
    const text = configurationText({ ...SHARED, nodes: 3, firstId: host <= 3 ? 1 : 4, sections }, lab.keyFile);
    writeFileSync((daemonOf(host).configuration = lab.file(`${host}.conf`)), text);
  }

  function reload(host: number, wide: string): void {
    configure(host, wide);
    expect(daemonOf(host).exec('corosync-cfgtool', '-R')).to.include('Done');
  }

  async function join(host: number): Promise<void> {
    programs.set(host, { client: await daemonOf(host).client('news', 'corosync'), sent: 0 });
  }

  /** All programs but that of `restarted` must get the same messages, all of each other's, and see nobody else leave. */
  async function underTraffic(step: () => Promise<unknown>, restarted?: number): Promise<void> {
    for (const { client } of programs.values())
      await eventually('the whole group', () => client.changes().at(-1)?.members.length === HOSTS.length, PATIENCE_MS);
    const staying = [...programs].flatMap(([host, program]) => {
      const { client } = program;
      const from = { sent: program.sent, changes: client.changes().length };
      return host === restarted ? [] : [{ host, program, client, from }];
    });
    bytes++;
    sending = setInterval(() => {
      for (const { program } of staying) {
        program.client.send(bytes);
        program.sent++;
      }
    }, 50);
    await sleep(500);
    await step();
    await sleep(500);
    clearInterval(sending);
    const sent = new Set(
      staying.flatMap(({ host, program, from }) =>
        Array.from({ length: program.sent - from.sent }, (_, at) => `${host}:${from.sent + at}:${bytes}`),
      ),
    );
    const orderAt = (client: Client): string[] => client.deliveries().filter((one) => sent.has(one));
    for (const { host, client } of staying)
      await eventually(`all messages at node ${host}`, () => orderAt(client).length >= sent.size, PATIENCE_MS);
    expect(orderAt(staying[0]!.client).sort()).to.deep.equal([...sent].sort());
    expect(new Set(staying.map(({ client }) => orderAt(client).join())).size, 'different orders').to.equal(1);
    for (const { host, client, from } of staying) {
      const changes = client.changes().slice(from.changes);
      const left = changes.flatMap((change) => change.left.map(({ node }) => node));
      expect(left, `the leaves at node ${host}`).to.deep.equal([restarted ?? []].flat());
    }
  }

  async function restart(host: number): Promise<void> {
    await underTraffic(async () => {
      await daemonOf(host).stop();
      programs.get(host)!.client.end();
      daemonOf(host).start();
      await connected(lab.daemons);
      await join(host);
    }, host);
  }

  async function listIs(wide: string): Promise<void> {
    for (const daemon of lab.daemons)
      await eventually(
        `"${wide}" at ${daemon.name}`,
        async () => (await viewOf(daemon))?.wide.join(' ') === wide,
        PATIENCE_MS,
      );
  }

  afterEach(() => {
    clearInterval(sending);
    return lab.close();
  });

  for (const [title, order] of Object.entries(ORDERS)) {
    it(`loses nothing, and changes the list of wide groups after the last node: ${title}`, async () => {
      const released = releasedDaemon(commit);
      lab = new Lab({ ...SHARED, nodes: HOSTS.length, networks: 2 });
      programs = new Map();
      const today = HOSTS.map((host) => lab.daemon(host, 'chorale'))[0]!.program;
      for (const daemon of lab.daemons) {
        configure(daemon.host, 'news');
        daemon.program = released;
        daemon.start();
      }
      await connected(lab.daemons);
      await Promise.all(HOSTS.map(join));

      const last = order.at(-1)!;
      for (const host of order.slice(0, -1)) {
        daemonOf(host).program = today;
        await restart(host);
        reload(host, 'news orders');
      }
      daemonOf(last).program = today;
      await restart(last);
      await underTraffic(async () => {
        reload(last, 'news orders');
        await listIs('news orders');
        const clients = await Promise.all([3, 6].map((host) => daemonOf(host).client('orders', 'corosync')));
        for (const client of clients) await client.change(({ members }) => members.length === 2);
      });

      for (const host of order) {
        configure(host, 'news');
        await restart(host);
      }
      await listIs('news');
    });
  }
}
