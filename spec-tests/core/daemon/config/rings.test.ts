import { expect } from 'chai';
import { effectiveSettings } from '../../../../core/daemon/config/effective.js';
import { reloadConfig } from '../../../../core/daemon/config/reload.js';
import { conf, failure, load } from './host.js';

const REQUIRED = 'name: berlin\nkeyfile: /etc/corosync/rings.key\nwide: orders, news* orders';
const withRings = (lines = '', required = REQUIRED): string => conf({ rest: `rings {\n${required}\n${lines}\n}\n` });
const ringsOf = async (text: string) => (await load(text)).config.rings!;

describe('configuration: several rings', () => {
  it('needs a name, a key and the wide groups', async () => {
    const { config, warnings } = await load(withRings());
    expect(warnings).to.deep.equal([]);
    expect(config.rings).to.deep.equal({
      name: 'berlin',
      keyFiles: ['/etc/corosync/rings.key'],
      wide: ['news*', 'orders'],
      seeds: [],
      rings: [],
      address: '0.0.0.0',
      port: 5415,
      multicast: true,
      mtu: 1280,
      tokenMs: 3000,
    });
    expect((await load(conf())).config).not.to.have.property('rings');
    expect((await failure(withRings('', ''))).message.match(/the rings section needs/g)).to.have.length(3);
  });

  it('reads each ring section', async () => {
    const { config, warnings } = await load(withRings('ring {\nname: berlin\nvotes: 2\n}\nring {\nname: paris\n}'));
    expect(warnings).to.deep.equal([]);
    expect(config.rings!.rings).to.deep.equal([
      { name: 'berlin', votes: 2 },
      { name: 'paris', votes: 1 },
    ]);
    expect(effectiveSettings(config).get('rings.ring.1.name')).to.equal('paris');
  });

  it('selects the local address by a network, and has none outside it', async () => {
    expect((await ringsOf(withRings('listen: 10.0.0.0/24'))).address).to.equal('10.0.0.1');
    expect(await ringsOf(withRings('listen: 172.31.0.0/16'))).not.to.have.property('address');
  });

  it('keeps a ring on loopback addresses off the other interfaces', async () => {
    const onLoopback = (lines: string): string => withRings(lines).replaceAll('10.0.0.', '127.0.0.');
    expect((await ringsOf(onLoopback(''))).address).to.equal('127.0.0.1');
    expect((await failure(onLoopback('seed: 192.0.2.1'))).message).to.contain(
      'cannot be reached from the loopback address',
    );
  });

  for (const [lines, text] of [
    ['name: a/b', 'is not a ring name'],
    ['wide: a*b', 'may have "*" only at its end'],
    ['wide: a "news*"', 'without quotes'],
    [`wide: ${'x'.repeat(129)}`, 'at most 128 bytes'],
    ['port: 5404', 'needs port 5405'],
    ['mtu: 500', 'rings.mtu'],
    ['listen: eth1', 'is not an address or a network'],
    ['listen: 10.0.0.0/33', 'is not an address or a network'],
    ['listen: 192.0.2.1', 'is not an address of this host'],
    ['seed: n1:5415', 'all rings use the port rings.port'],
    ['seed: 10.0.0.256', 'is not a host name or the address of a host'],
    ['seed: fd00::1', 'is an IPv6 address'],
    ['ring {\nname: paris\n}', 'add "ring { name: berlin }"'],
    ['ring {\nname: berlin\n}\nring {\nname: berlin\n}', 'repeats the ring "berlin"'],
    ['ring {\nvotes: 1\n}', 'needs "name: NAME"'],
  ] as const) {
    it(`refuses ${JSON.stringify(lines.slice(0, 40))}`, async () => {
      expect((await failure(withRings(lines))).message).to.contain(text);
    });
  }

  it('refuses node ids that the backbone cannot carry', async () => {
    const text = withRings().replace(/nodeid: 1\b/, 'nodeid: 70000');
    expect((await failure(text)).message).to.contain('needs node ids up to 65535');
  });

  it('reloads seeds, keys and wide groups, and keeps the rest until a restart', async () => {
    const before = (await load(withRings())).config;
    const after = (
      await load(withRings('seed: n1\nsecond_keyfile: /new.key\nmtu: 1400', REQUIRED.replace('news*', 'all*')))
    ).config;
    const { config, notApplied } = reloadConfig(before, after);
    expect(config.rings).to.deep.equal({
      ...before.rings,
      wide: ['all*', 'orders'],
      seeds: ['n1'],
      keyFiles: ['/etc/corosync/rings.key', '/new.key'],
    });
    expect(notApplied.join()).to.contain('rings.mtu').and.not.to.contain('rings.wide');
    const without = (await load(conf())).config;
    expect(reloadConfig(before, without).config.rings).to.deep.equal(before.rings);
    expect(reloadConfig(without, before).config).not.to.have.property('rings');
    expect(reloadConfig(without, before).notApplied.join()).to.contain(
      'does not connect to other rings until it is restarted',
    );
  });
});
