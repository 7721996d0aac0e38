import { expect } from 'chai';
import { effectiveSettings } from '../../../../core/daemon/config/effective.js';
import { reloadConfig } from '../../../../core/daemon/config/reload.js';
import { conf, failure, load } from './host.js';

const taking = (lines = ''): string =>
  `satellites {\nkeyfile: /etc/corosync/satellites.key\nnodeids: 1000-1999\n${lines}\n}\n`;
const parent = (lines = '', totem = ''): string => conf({ rest: taking(lines), totem });
const satellite = (lines = 'nodeid: 1001\nkeyfile: own.key\nparents: 10.0.0.2', rest = '', totem = ''): string =>
  `totem {\nversion: 2\ncluster_name: example\n${totem}\n}\nsatellite {\n${lines}\n}\n${rest}`;
const problems = async (text: string): Promise<string[]> => (await failure(text)).message.split('\n');

describe('configuration: ring nodes that take satellites', () => {
  it('needs a key and node ids, and has the rest from the ring', async () => {
    const { config, warnings } = await load(parent('', 'token: 2000'));
    expect(warnings).to.deep.equal([]);
    expect(config.satellites).to.deep.equal({
      keyFile: '/etc/corosync/satellites.key',
      nodeIds: [[1000, 1999]],
      refused: [],
      limit: 1000,
      tailMiB: 64,
      host: '10.0.0.1',
      port: 5420,
      beatMs: 1000,
      leaseMs: 6000,
      goneMs: 9000,
    });
    expect((await load(conf())).config).not.to.have.property('satellites');
  });

  it('says all that is wrong in the section, also if it is empty', async () => {
    expect(await problems(conf({ rest: 'satellites {\n}\n' }))).to.deep.equal([
      '/etc/chorale/test.conf:14: satellites: the satellites section needs "keyfile: FILE"',
      '/etc/chorale/test.conf:14: satellites: the satellites section needs "nodeids: 1000-99999"',
    ]);
    const wrong = 'refuse: 7-x\nport: 5405\nlease: 500\ngone: 600\nlimit: 0\ntail: 1000';
    const text = (await problems(parent(wrong))).join('\n');
    for (const part of [
      /satellites\.refuse: "7-x": is not a node id or a range/,
      /satellites\.port: "5405": 5405 is the port of a link of the ring, on TCP too/,
      /satellites\.lease: "500": is less than twice the token timeout \(3000 ms\)/,
      /satellites\.gone: "600": has to be 1\.5 times the satellite lease \(500 ms\) or more: 750/,
      /satellites\.limit: "0"/,
      /satellites\.tail: "1000"/,
    ]) {
      expect(text).to.match(part);
    }
  });

  it('gives no satellite the id of a node of the ring', async () => {
    const text = taking().replace('1000-1999', '1-1999');
    expect(await problems(conf({ rest: text }))).to.have.length(1);
    expect((await failure(conf({ rest: text }))).message).to.contain('has node id 1, which belongs to a ring node');
  });

  it('is followed by a running node but for where it listens; to take satellites at all it starts again', async () => {
    const [before, after] = [await load(parent()), await load(parent('port: 6000\nlimit: 5\nrefuse: 1001'))];
    const { config, notApplied } = reloadConfig(before.config, after.config);
    expect(config.satellites).to.include({ port: 5420, limit: 5 });
    expect(config.satellites!.refused).to.deep.equal([[1001, 1001]]);
    expect(notApplied).to.have.length(1);
    expect(notApplied[0]).to.contain('satellites.port: stays');
    const without = await load(conf());
    expect(reloadConfig(without.config, before.config).notApplied.join()).to.contain(
      'does not accept satellites until',
    );
    expect(reloadConfig(before.config, without.config).config.satellites).to.deep.equal(before.config.satellites);
  });
});

describe('configuration: a satellite', () => {
  it('is a file of a few lines, without a nodelist', async () => {
    const lines = 'nodeid: 1001\nkeyfile: own.key\nparents: 10.0.0.2 n2.example:6000, [fd00::3]:7 fd00::4';
    const { config, warnings } = await load(satellite(lines), { hostname: 'web-1' });
    expect(warnings).to.deep.equal([]);
    expect(config.satellite).to.deep.equal({
      nodeId: 1001,
      name: 'web-1',
      keyFile: '/work-dir/own.key',
      parents: [
        { host: '10.0.0.2', port: 5420 },
        { host: 'n2.example', port: 6000 },
        { host: 'fd00::3', port: 7 },
        { host: 'fd00::4', port: 5420 },
      ],
      prefers: false,
    });
    expect(config.entries.filter(({ path }) => path.startsWith('nodelist.'))).to.deep.equal([]);
  });

  it("refuses what is the ring's, each with the reason", async () => {
    const rest = `quorum {\nprovider: corosync_votequorum\n}\nservice {\nname: chorale/lck\n}\n${taking()}system {\nflight_recorder: yes\n}\n`;
    const text = (await problems(satellite(undefined, rest, 'token: 5000\ntransport: knet'))).join('\n');
    for (const part of [
      'quorum: a satellite gets quorum',
      'service: plugins run on ring nodes',
      'satellites: only ring nodes',
    ]) {
      expect(text).to.contain(part);
    }
    expect(text).to.contain('totem.token: is a ring setting').and.to.contain('totem.transport: is a ring setting');
    expect(text).to.contain('system.flight_recorder: cannot record a satellite');
    const both = conf({ rest: 'satellite {\nnodeid: 1001\nkeyfile: a\nparents: b\n}\n' });
    expect((await failure(both)).message).to.contain('a satellite is not a ring member');
  });

  it('says what is missing, and which parent is none', async () => {
    expect(await problems(satellite(''))).to.have.length(3);
    const wrong = 'nodeid: 1001\nkeyfile: a\nparents: http://n1 10.0.0.1:99999';
    const text = (await problems(satellite(wrong))).join('\n');
    expect(text).to.contain('"http://n1": is not a valid address of a ring node').and.to.contain('"10.0.0.1:99999"');
  });

  it('comes to its own settings, and none of a ring', async () => {
    const settings = effectiveSettings((await load(satellite())).config);
    expect([...settings.keys()].filter((name) => /^(totem|nodelist|quorum|satellite)/.test(name))).to.deep.equal([
      'totem.cluster_name',
      ...['nodeid', 'name', 'keyfile', 'parents', 'prefer'].map((name) => `satellite.${name}`),
    ]);
    const taken = effectiveSettings((await load(parent('refuse: 1007 1010-1012'))).config);
    expect(taken.get('satellites.refuse')).to.equal('1007 1010-1012');
  });

  it('stays one, and a ring node stays on the ring, until the next start', async () => {
    const [around, on] = [(await load(satellite())).config, (await load(conf())).config];
    expect(() => reloadConfig(around, on)).to.throw('a running node stays a satellite; restart it');
    expect(() => reloadConfig(on, around)).to.throw('a running node stays on the ring; restart it');
  });
});
