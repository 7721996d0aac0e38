import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { convertConfig } from '../../../../core/daemon/config/convert/convert.js';
import {
  differentSettings,
  effectiveSettings,
  type EffectiveSettings,
} from '../../../../core/daemon/config/effective.js';
import { shownDifference } from '../../../../core/daemon/config/fingerprint.js';
import { loadConfig } from '../../../../core/daemon/config/load.js';
import { fakeHost, load } from './host.js';

interface Added {
  readonly totem?: string;
  readonly second?: string;
  readonly rest?: string;
}

const twoLinks = ({ totem = '', second = 'ring1_addr: 10.1.0.2', rest = '' }: Added = {}): string =>
  `totem {\nversion: 2\nsecauth: on\n${totem}\n}\nnodelist {\n` +
  `node {\nnodeid: 1\nring0_addr: 10.0.0.1\nring1_addr: 10.1.0.1\n}\nnode {\nnodeid: 2\nring0_addr: 10.0.0.2\n${second}\n}\n}\n${rest}`;
const link = (number: number, line: string): Added => ({ totem: `interface {\nlinknumber: ${number}\n${line}\n}` });
const system = (lines: string): Added => ({ rest: `system {\n${lines}\n}` });
const settingsOf = async (added?: Added): Promise<EffectiveSettings> =>
  effectiveSettings((await load(twoLinks(added))).config);

describe('the settings in effect', () => {
  const HTTP = 'http: 127.0.0.1:9165';
  const changes: [key: string, after: Added, before?: Added][] = [
    ['nodelist.node(2).ring1_addr', { second: 'ring1_addr: 10.1.0.77' }],
    ['nodelist.node(2).ring2_addr', { second: 'ring1_addr: 10.1.0.2\nring2_addr: 10.2.0.2' }],
    ['totem.interface.mcastport', link(0, 'mcastport: 6500')],
    ['totem.interface.knet_link_priority', link(0, 'knet_link_priority: 9')],
    ['totem.interface(1).mcastport', link(1, 'mcastport: 6500')],
    ['totem.interface(1).knet_link_priority', link(1, 'knet_link_priority: 9')],
    ['totem.interface(1).knet_ping_interval', link(1, 'knet_ping_interval: 99')],
    ['totem.interface(1).knet_ping_timeout', link(1, 'knet_ping_timeout: 9999')],
    ['totem.interface(1).knet_ping_precision', link(1, 'knet_ping_precision: 99')],
    ['totem.interface(1).knet_pong_count', link(1, 'knet_pong_count: 9')],
    ['totem.keyfile', { totem: 'keyfile: /etc/other' }],
    ['totem.key', { totem: `key: ${'a'.repeat(128)}` }, { totem: `key: ${'b'.repeat(128)}` }],
    ['totem.rrp_mode', { totem: 'rrp_mode: passive' }],
    ['system.priority', system('priority: max')],
    ['system.instance', system('instance: a')],
    ['system.http', system(HTTP)],
    ['system.http_token_file', system(`${HTTP}\nhttp_token_file: /a`), system(HTTP)],
    [
      'system.http_admin_token_file',
      system(`${HTTP}\nhttp_token_file: /a\nhttp_admin_token_file: /b`),
      system(`${HTTP}\nhttp_token_file: /a`),
    ],
    ['system.http_cert_file', system(`${HTTP}\nhttp_cert_file: /a\nhttp_key_file: /b`), system(HTTP)],
  ];
  for (const [key, after, before] of changes) {
    it(`differ by ${key}`, async () => {
      const differences = differentSettings(await settingsOf(before), await settingsOf(after));
      expect(differences.map((one) => one.key)).to.include(key);
    });
  }

  it('are shown without their fingerprints', () => {
    const shown = shownDifference({ before: '-p (not shown) 03ac6742', after: '-p (not shown) 310ced37' });
    expect(shown).to.deep.equal({ before: '-p (not shown)', after: '-p (changed, not shown)' });
  });

  it('do not differ by defaults that are written out, and do not show the key', async () => {
    const written = await settingsOf(link(1, 'mcastport: 5406\nknet_link_priority: 1'));
    expect(differentSettings(await settingsOf(), written)).to.deep.equal([]);
    const key = 'secret'.repeat(22);
    expect([...(await settingsOf({ totem: `key: ${key}` })).values()].join()).to.not.include('secret');
  });
});

describe('a configuration with names that this machine does not know', () => {
  const anyHost = { ...fakeHost(), anyHost: true };
  let directory: string;
  before(() => (directory = mkdtempSync(join(tmpdir(), 'chorale-names-'))));
  after(() => rmSync(directory, { recursive: true }));

  const saved = (text: string): string => {
    writeFileSync(join(directory, 'test.conf'), text);
    return join(directory, 'test.conf');
  };
  const clusterConf = (second: string): string =>
    saved(
      '<cluster name="shop" config_version="1"><cman><multicast addr="group.example"/></cman><uidgid uid="hacluster"/><clusternodes>' +
        `<clusternode name="n1.example" nodeid="1"/><clusternode name="${second}" nodeid="2"/></clusternodes></cluster>`,
    );
  const refusal = (work: Promise<unknown>): Promise<string> =>
    work.then(
      () => 'accepted',
      (error: Error) => error.message,
    );

  it('is shown and converted with the names as written, and a warning for each', async () => {
    const file = clusterConf('n2.example');
    const { config, warnings } = await loadConfig(file, anyHost);
    expect(Object.fromEntries(effectiveSettings(config))).to.include({
      'nodelist.node(2).ring0_addr': 'n2.example',
      'totem.interface.mcastaddr': 'group.example',
      'uidgid.uid': 'hacluster',
    });
    for (const name of ['n1.example', 'n2.example', 'group.example', 'hacluster']) {
      expect(warnings.join('\n')).to.match(new RegExp(`"${name}".* on this host`));
    }
    expect((await convertConfig(file, anyHost)).text).to.include('ring0_addr: n2.example');
  });

  it('is still refused for a daemon, and when two nodes have one name', async () => {
    expect(await refusal(loadConfig(clusterConf('n2.example'), fakeHost()))).to.match(/has no address/);
    const twice = twoLinks().replace(/10\.0\.0\.\d/g, 'same.example');
    expect(await refusal(loadConfig(saved(twice), anyHost))).to.match(/each node needs its own/);
  });
});
