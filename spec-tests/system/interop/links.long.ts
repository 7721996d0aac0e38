// @cpus 1
import { expect } from 'chai';
import { setTimeout as sleep } from 'node:timers/promises';
import { LONG } from '../../support/effort.js';
import { eventually } from '../../support/wait.js';
import { clientsOf, flood } from './flood.js';
import { Lab, needsLab, type Daemon, type Kind } from './lab.js';
import type { ClusterSettings } from './lab-configuration.js';

const SETTINGS = { nodes: 2, transport: 'knet', networks: 2, encryption: ['aes256', 'sha256'], token: 3000 } as const;

describe('two links between Chorale and Corosync 3.1.7', function () {
  this.timeout(300_000);
  needsLab(this);

  let lab: Lab;
  afterEach(() => lab?.close());

  async function cluster(kinds: readonly Kind[], settings: ClusterSettings = SETTINGS): Promise<Daemon[]> {
    lab = new Lab({ ...settings, nodes: kinds.length });
    const daemons = lab.start(...kinds);
    await lab.oneRing();
    return daemons;
  }

  for (const kinds of [['chorale', 'corosync'], ...(LONG ? [['chorale', 'chorale'] as const] : [])] as const) {
    it(`${kinds.join(' and ')}: one is cut in a flood from both sides, then the other; nobody notices`, async () => {
      // The links' timeouts follow the token's. If a busy machine delays a pong beyond them, libknet takes the link for a new one.
      const daemons = await cluster(kinds, { ...SETTINGS, token: 10_000 });
      // libknet multiplies the timeout of a new link by 10 and lowers that factor by one each second. It reports this nowhere.
      // Its second is five sleeps of a thread, which take longer on a busy machine.
      if (daemons.some(({ kind }) => kind === 'corosync')) await sleep(15_000);
      await harmless(daemons, async () => {
        lab.cut(1, 0);
        await linksAre(daemons, [1]);
        lab.mend(1, 0);
        await linksAre(daemons, [0, 1]);
        lab.cut(2, 1);
        await linksAre(daemons, [0]);
      });
    });
  }

  /** No client loses, repeats or reorders a message while `meanwhile` runs in the middle of a flood, and the ring stays. */
  async function harmless(daemons: readonly Daemon[], meanwhile: () => Promise<void>): Promise<void> {
    const ring = await lab.oneRing();
    const { reports } = await flood(await clientsOf(daemons, 'flood'), 1, async () => {
      await traffic(daemons);
      await meanwhile();
      await traffic(daemons);
    });
    expect(reports[1]!.digest).to.equal(reports[0]!.digest);
    for (const { errors } of reports) expect(errors).to.equal(0);
    expect(await lab.oneRing(), daemons.map(({ output }) => output.text).join('\n')).to.equal(ring);
  }

  for (const kinds of [['chorale', 'corosync'], ...(LONG ? [['corosync', 'chorale'] as const] : [])] as const) {
    it(`${kinds.join(' and ')}: key and cipher change in a flood, then a link goes and comes back`, async () => {
      // A node that gets no processor for seconds is to stay on the ring: what is lost with a membership is no fault of the keys.
      const settings = { ...SETTINGS, token: 10_000 } as const;
      const daemons = await cluster(kinds, settings);
      const reload = (): string => daemons.find(({ kind }) => kind === 'corosync')!.exec('corosync-cfgtool', '-R');
      await harmless(daemons, async () => {
        lab.makeKey();
        lab.configure({ ...settings, encryption: ['aes128', 'sha512'] });
        reload();
        await eventually('the new key on both nodes', () =>
          daemons.every(({ output }) => /crypto reconfigured|complete, now aes128/.test(output.text)),
        );
        await traffic(daemons);
        lab.configure({ ...settings, encryption: ['aes128', 'sha512'], networks: 1 });
        reload();
        await linksAre(daemons, [0]);
        lab.configure({ ...settings, encryption: ['aes128', 'sha512'] });
        reload();
      });
      for (const daemon of daemons) {
        await eventually(`both links at ${daemon.name}`, () =>
          /LINK: 0 udp .* connected mtu: 1365\n.*LINK: 1 udp .* connected mtu: 1365/.test(
            daemon.exec('corosync-cfgtool', '-n'),
          ),
        );
      }
    });
  }

  it('an inline key is the same key to both', async () => {
    const totem = ['secauth: on', `key: ${'k'.repeat(128)}`];
    await cluster(['chorale', 'corosync'], { nodes: 2, transport: 'knet', token: 3000, totem });
  });

  it('a node that was cut off when the key changed takes the new one from its file', async () => {
    const [here, there] = await cluster(['chorale', 'corosync']);
    lab.split([1], [2]);
    await Promise.all([here!.on([1]), there!.on([2])]);
    lab.makeKey();
    there!.exec('corosync-cfgtool', '-R');
    await eventually('the new key', () => there!.output.text.includes('crypto reconfigured'));
    lab.heal();
    await lab.oneRing();
  });

  for (const transport of ['knet', 'udpu', 'udp'] as const) {
    it(`Chorale's own cipher on ${transport}: a flood, and another key in the middle of it (docs/reference/network/encryption.md)`, async () => {
      const encryption = ['aes256-gcm', 'none'] as const;
      const settings = {
        nodes: 2,
        transport,
        networks: transport === 'knet' ? 2 : 1,
        encryption,
        token: 3000,
      } as const;
      lab = new Lab(settings);
      const daemons = lab.start('chorale', 'chorale');
      await lab.oneRing();
      await harmless(daemons, async () => {
        lab.makeKey();
        lab.configure({ ...settings, encryption: ['chacha20-poly1305', 'none'] });
        daemons[0]!.exec('corosync-cfgtool', '-R');
        await eventually('the new cipher in both logs', () =>
          daemons.every(({ output }) => output.text.includes('complete, now chacha20-poly1305')),
        );
      });
    });
  }

  it('messages compressed by every method of libknet go both ways', async () => {
    const settings = { nodes: 2, transport: 'knet', token: 3000 } as const;
    lab = new Lab(settings);
    const daemons = lab.start('chorale', 'corosync');
    await lab.oneRing();
    const clients = await clientsOf(daemons, 'compressed');
    for (const [turn, model] of ['zlib', 'lz4', 'lz4hc', 'lzo2', 'lzma', 'bzip2', 'zstd'].entries()) {
      lab.configure({ ...settings, totem: [`knet_compression_model: ${model}`, 'knet_compression_level: 1'] });
      daemons[1]!.exec('corosync-cfgtool', '-R');
      const compressed = (): number =>
        statistic(daemons[0]!, 'knet.handle.tx_compressed_packets') +
        1000 * statistic(daemons[0]!, 'knet.handle.rx_compressed_packets');
      const before = compressed();
      await eventually(`messages compressed with ${model} both ways`, async () => {
        for (const client of clients) client.send(50_000);
        return compressed() > before + 1000 && compressed() % 1000 > before % 1000;
      });
      await clients[0]!.delivered(turn + 1);
    }
    for (const client of clients) expect((await client.report()).errors).to.equal(0);
  });
});

/** Resolves when every daemon has received another hundred frames. */
async function traffic(daemons: readonly Daemon[]): Promise<void> {
  for (const daemon of daemons) {
    const received = (): number => statistic(daemon, 'srp.mcast_rx');
    const before = received();
    await eventually(`traffic at ${daemon.name}`, () => received() > before + 100);
  }
}

/** Resolves when exactly these links are connected on every daemon, and messages flow. */
async function linksAre(daemons: readonly Daemon[], links: readonly number[]): Promise<void> {
  for (const daemon of daemons) {
    const connected = (): string =>
      [...daemon.exec('corosync-cfgtool', '-n').matchAll(/LINK: (\d) .* connected/g)].map(([, link]) => link).join();
    await eventually(`links ${links.join()} at ${daemon.name}`, () => connected() === links.join());
  }
  await traffic(daemons);
}

function statistic(daemon: Daemon, name: string): number {
  const line = daemon.exec('corosync-cmapctl', '-m', 'stats', '-g', `stats.${name}`);
  return Number(/= (\d+)/.exec(line)?.[1]);
}
