import { expect } from 'chai';
import { setTimeout as sleep } from 'node:timers/promises';
import { times } from '../support/effort.js';
import { eventually } from '../support/wait.js';
import { clientsOf, flood } from './flood.js';
import { Lab, needsLab } from './lab.js';
import type { Daemon, Kind } from './lab.js';
import type { ClusterSettings } from './lab-configuration.js';

const SETTINGS = { nodes: 2, transport: 'knet', networks: 2, encryption: ['aes256', 'sha256'], token: 3000 } as const;
const FLOOD_SECONDS = Math.max(8, times(32));

describe('two links between Chorale and Corosync 3.1.7 (knet.md 3)', function () {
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

  for (const kinds of [
    ['chorale', 'corosync'],
    ['chorale', 'chorale'],
  ] as const) {
    it(`${kinds.join(' and ')}: one is cut in a flood from both sides, then the other; nobody notices`, async () => {
      const daemons = await cluster(kinds);
      // Corosync is slow to give up a link that has just come up.
      if (daemons.some(({ kind }) => kind === 'corosync')) await sleep(10_000);
      await harmless(daemons, FLOOD_SECONDS, async () => {
        await sleep(1000);
        lab.cut(1, 0);
        await sleep(FLOOD_SECONDS * 300);
        lab.mend(1, 0);
        await sleep(2500);
        lab.cut(2, 1);
      });
    });
  }

  /** What the daemons' clients lose, repeat or see in another order while `meanwhile` is done. */
  async function harmless(daemons: readonly Daemon[], seconds: number, meanwhile: () => Promise<void>): Promise<void> {
    const ring = await lab.oneRing();
    const { reports } = await flood(await clientsOf(daemons, 'flood'), seconds, meanwhile);
    expect(reports[1]!.digest).to.equal(reports[0]!.digest);
    for (const { errors } of reports) expect(errors).to.equal(0);
    expect(await lab.oneRing()).to.equal(ring);
  }

  for (const kinds of [
    ['chorale', 'corosync'],
    ['corosync', 'chorale'],
  ] as const) {
    it(`${kinds.join(' and ')}: key and cipher change in a flood, then a link goes and comes back (knet.md 4.5, 3.7)`, async () => {
      // A node that gets no processor for seconds is to stay on the ring: what is lost with a membership is no fault of the keys.
      const settings = { ...SETTINGS, token: 10_000 } as const;
      const daemons = await cluster(kinds, settings);
      const reload = (): string => daemons.find(({ kind }) => kind === 'corosync')!.exec('corosync-cfgtool', '-R');
      await harmless(daemons, 5, async () => {
        await sleep(1000);
        lab.makeKey();
        lab.configure({ ...settings, encryption: ['aes128', 'sha512'] });
        reload();
        await sleep(1500);
        lab.configure({ ...settings, encryption: ['aes128', 'sha512'], networks: 1 });
        reload();
        await sleep(1000);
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
    it(`Chorale's own cipher on ${transport}: a flood, and another key in the middle of it (docs/operating/encryption.md)`, async () => {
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
      await harmless(daemons, 4, async () => {
        await sleep(1000);
        lab.makeKey();
        lab.configure({ ...settings, encryption: ['chacha20-poly1305', 'none'] });
        daemons[0]!.exec('corosync-cfgtool', '-R');
      });
      await eventually('the new cipher in both logs', () =>
        daemons.every(({ output }) => output.text.includes('complete, now chacha20-poly1305')),
      );
    });
  }

  it('messages compressed by every method of libknet go both ways (knet.md 5)', async () => {
    const settings = { nodes: 2, transport: 'knet', token: 3000 } as const;
    lab = new Lab(settings);
    const daemons = lab.start('chorale', 'corosync');
    await lab.oneRing();
    const clients = await clientsOf(daemons, 'compressed');
    for (const [turn, model] of ['zlib', 'lz4', 'lz4hc', 'lzo2', 'lzma', 'bzip2', 'zstd'].entries()) {
      lab.configure({ ...settings, totem: [`knet_compression_model: ${model}`, 'knet_compression_level: 1'] });
      daemons[1]!.exec('corosync-cfgtool', '-R');
      const compressed = (): number =>
        statistic(daemons[0]!, 'tx_compressed_packets') + 1000 * statistic(daemons[0]!, 'rx_compressed_packets');
      const before = compressed();
      await eventually(`messages compressed with ${model} both ways`, async () => {
        for (const client of clients) client.send(50_000);
        await new Promise((resolve) => setTimeout(resolve, 100));
        return compressed() > before + 1000 && compressed() % 1000 > before % 1000;
      });
      await clients[0]!.delivered(turn + 1);
    }
    for (const client of clients) expect((await client.report()).errors).to.equal(0);
  });
});

function statistic(daemon: Daemon, name: string): number {
  const line = daemon.exec('corosync-cmapctl', '-m', 'stats', '-g', `stats.knet.handle.${name}`);
  return Number(/= (\d+)/.exec(line)?.[1]);
}
