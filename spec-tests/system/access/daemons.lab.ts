import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Lines } from '../../core/cli/lines.js';
import { needsLab } from '../interop/lab.js';
import { eventually } from '../../support/wait.js';
import type { Application } from './application.js';
import { CALL_COUNT, callsOn, having } from './calls.js';
import { CHORALE, Host, PROJECT, ROOT, type Remote } from './host.js';
import { CALL_RIGHTS, REQUEST_RIGHTS } from './rights.js';

const SHOP = { uid: 61001 };
/** A member of the group 61100. */
const BANK = { uid: 61002, groups: [61100] };
const OPERATOR = { uid: 61003 };
const OUTSIDER = { uid: 61004, groups: [OPERATOR.uid] };
const COMPONENT = { uid: 61005 };
const ACCESS = `uidgid {\ngid: ${OPERATOR.uid}\n}
access {\nuid: ${SHOP.uid} ${OPERATOR.uid}\nservices: coordination counter cpg cmap\nwrite: shop/\nread: shared/\n}
access {\ngid: 61100\nservices: coordination cpg\nwrite: bank/\n}
access {\nuid: ${BANK.uid}\nservices: cfg votequorum cmap cman\nread: *\nwrite: totem. shop/\n}\n`;
const COMMON = 'logging {\nto_stderr: yes\nto_syslog: no\n}\n';

describe('access sections, with daemons and real users', function () {
  needsLab(this);
  let host: Host;
  const logs = new Map<string | undefined, Lines>();
  const file = (name: string): string => join(host.directory, name);

  function configure(instance: string | undefined, access: string): string {
    const system = (more: string) =>
      `system {\nstate_dir: ${file(instance ?? 'ring')}\nsched_rr: no\nrehearsal: no\n${more}\n}\n`;
    const own =
      instance === undefined
        ? `totem {\nversion: 2\ncluster_name: test\ntransport: udpu\ntoken: 10000\n}
nodelist {\nnode {\nnodeid: 1\nname: n1\nring0_addr: 127.0.0.1\n}\n}\nquorum {\nprovider: corosync_votequorum\n}
satellites {\nkeyfile: ${file('ring.key')}\nnodeids: 1000-1999\nport: 5410\n}\n${system(`flight_recorder: ${file('recording')}`)}
service {\nname: ${join(PROJECT, 'dist/spec-tests/core/features/coordination/defined/counter.js')}\n}\nservice {\nname: chorale/amf\n}\n`
        : `totem {\nversion: 2\ncluster_name: test\n}\n${system(`instance: ${instance}`)}
satellite {\nnodeid: 1001\nname: web\nkeyfile: ${file('keys/satellite-1001.key')}\nparents: 127.0.0.1:5410\n}\n`;
    return host.write(`${instance ?? 'ring'}.conf`, own + COMMON + access);
  }

  async function reload(instance: string | undefined, access: string): Promise<void> {
    configure(instance, access);
    await host.chorale('reload', ...(instance === undefined ? [] : ['--instance', instance]));
  }

  before(async () => {
    await (host = new Host()).boot();
    await host.chorale('keygen', '-k', file('ring.key'));
    await host.chorale('keygen', '-k', file('ring.key'), '--satellites', '1001', '--out', file('keys'));
    for (const name of ['ring', 'web']) mkdirSync(file(name));
    logs.set(undefined, await host.daemon(configure(undefined, ACCESS)));
    logs.set('web', await host.daemon(configure('web', ACCESS)));
  });
  after(() => host?.close());

  for (const [where, instance, stream] of [
    ['a ring node', undefined, ''],
    ["a ring node's stream socket", undefined, '/run/chorale-stream/choraled.stream'],
    ['a satellite', 'web', ''],
  ] as const) {
    describe(`on ${where}`, () => {
      let shop: Remote;
      let bank: Remote;
      before(() => {
        shop = host.application(SHOP, instance, { stream });
        bank = host.application(BANK, instance, { stream });
      });

      it("keep two applications from each other's names", async () => {
        for (const [application, own, other] of [
          [shop, 'shop/', 'bank/'],
          [bank, 'bank/', 'shop/'],
        ] as const) {
          const allowed = await application(callsOn, own);
          expect(having(allowed, 'done'), JSON.stringify(allowed)).to.have.length(CALL_COUNT);
          await host.chorale('map', 'set', `${other}name`, 'secret');
          const denied = await application(callsOn, other);
          expect(having(denied, 'ACCESS_DENIED'), JSON.stringify(denied)).to.have.length(CALL_COUNT);
          expect(await host.chorale('map', 'get', `${other}name`)).to.include('secret');
        }
        await logs.get(undefined)!.find(/A call of uid 61001, pid \d+.* is denied .* may not write "bank\/name"/);
      });

      it('let an application only read below a read prefix, and list nothing beyond its prefixes', async () => {
        const reads = ['get', 'list', 'watch', 'leader', 'locks', 'stats', 'failed', 'subscribe', 'group members'];
        expect(having(await shop(callsOn, 'shared/'), 'done')).to.have.members(reads);
        const outcomes = await shop(async ({ cluster: connect, cpg, cmap, outcome }) => {
          const cluster = await connect();
          const { map } = cluster;
          const calls = [
            ...[() => map.list(''), () => map.list('shop'), () => cluster.locks(), () => cluster.queues()],
            () => map.transaction([{ set: 'shop/a', value: 1 }, { delete: 'shared/a' }]),
            () =>
              map.transaction([
                { set: 'shop/a', value: 1 },
                { check: 'bank/a', ifRevision: 0 },
              ]),
            async () => (await cpg()).groups(),
            async () => (await cmap()).keys().next(),
            () =>
              map.transaction([
                { set: 'shop/b', value: 1 },
                { check: 'shared/a', ifRevision: 0 },
              ]),
          ];
          return [...(await Promise.all(calls.map(outcome))), (await map.get('shop/a')).revision];
        });
        const denied = [...Array<string>(6).fill('ACCESS_DENIED'), 'CS_ERR_ACCESS', 'CS_ERR_ACCESS'];
        expect(outcomes).to.deep.equal([...denied, 'done', 0]);
      });

      it('grant only the listed services, and nothing administrative in them', async () => {
        const calls = async ({ cluster, counter, cfg, votequorum, cmap, outcome }: Application) => [
          await outcome(async () => (await cluster()).service(counter).add()),
          await outcome(async () => (await cluster()).service(counter).count()),
          await outcome(async () => (await cfg()).localNode()),
          await outcome(async () => (await cfg()).killNode(1, 'test')),
          await outcome(async () => (await votequorum()).setExpectedVotes(5)),
          await outcome(async () => (await cmap()).get('totem.cluster_name')),
          await outcome(async () => (await cmap()).set('totem.token', 'u32', 5000)),
        ];
        const no = 'CS_ERR_ACCESS';
        expect(await shop(calls)).to.deep.equal(['done', 'done', no, no, no, no, no]);
        expect(await bank(calls)).to.deep.equal(['ACCESS_DENIED', 'ACCESS_DENIED', 'done', no, no, 'done', no]);
        const outsider = host.application(OUTSIDER, instance);
        expect(await outsider(({ cluster, outcome }) => outcome(cluster))).to.equal('ACCESS_DENIED');
      });

      it('follow a reload: more rights at once, and fewer with a new connection', async () => {
        await shop(async ({ cluster, kept }) => {
          kept.lock = await (await cluster()).lock('shop/held');
          kept.watch = (await cluster()).map.watch('shared/news');
          await kept.watch.next();
        });
        await reload(
          instance,
          ACCESS.replace('read: shared/', 'read: shared/ more/').replace('coordination cpg', '$& counter'),
        );
        const more = await shop(async ({ cluster, kept, outcome }) => [
          await outcome(async () => (await cluster()).map.get('more/a')),
          kept.lock!.signal.aborted,
        ]);
        expect(more).to.deep.equal(['done', false]);
        const add = ({ cluster, counter, outcome }: Application) =>
          outcome(async () => (await cluster()).service(counter).add());
        await eventually('the new service', async () => (await bank(add)) === 'done');

        await reload(instance, ACCESS.replace('read: shared/', '').replace('gid: 61100', 'gid: 61101'));
        const fewer = await shop(async ({ cluster, kept, outcome }) => [
          await outcome(() => kept.watch!.next()),
          kept.lock!.signal.aborted,
          await outcome(async () => (await cluster()).map.set('shop/a', 1)),
          await outcome(async () => (await cluster()).map.delete('shop/a')),
        ]);
        expect(fewer).to.deep.equal(['ACCESS_DENIED', true, 'done', 'done']);
        const get = ({ cluster, outcome }: Application) => outcome(async () => (await cluster()).map.get('bank/a'));
        expect(await bank(get)).to.equal('ACCESS_DENIED');
        await reload(instance, ACCESS);
      });
    });
  }

  // Mocha runs a suite's own tests before its inner suites, and the last of these ends the daemon.
  describe('on this host', () => {
    it("check a satellite's programs by the satellite's file alone", async () => {
      await reload('web', `access {\nuid: ${OUTSIDER.uid}\nservices: coordination\nwrite: web/\n}\n`);
      const set = ({ cluster, outcome }: Application) => outcome(async () => (await cluster()).map.set('web/a', 1));
      expect(await host.application(OUTSIDER, 'web')(set)).to.equal('done');
      expect(await host.application(SHOP, 'web')(({ cluster, outcome }) => outcome(cluster))).to.equal('ACCESS_DENIED');
    });

    it('leave an operator every right but that of choosing what root executes, and log its calls', async () => {
      const operator = host.application(OPERATOR);
      const outcomes = await operator(async ({ cluster, cmap: open, votequorum, outcome }) => {
        const cmap = await open();
        const keys = [
          'quorum.device.heuristics.exec_a',
          'resources.watchdog_device',
          'logging.logfile',
          'cluster.document',
        ];
        return [
          ...(await Promise.all(
            [...keys, 'access.0.write'].map((key) => outcome(() => cmap.set(key, 'string', 'off'))),
          )),
          await outcome(async () => (await cluster()).map.set('cluster.document', '["cluster",{},[]]')),
          await outcome(() => cmap.set('cluster.other', 'u8', 1)),
          (await cmap.get('cluster.document')) ?? 'not published',
          await outcome(() => cmap.set('uidgid.uid.61009', 'u8', 1)),
          await outcome(async () => (await votequorum()).setExpectedVotes(1)),
        ];
      });
      expect(outcomes).to.deep.equal([
        ...Array<string>(5).fill('CS_ERR_ACCESS'),
        'done',
        'done',
        'not published',
        'done',
        'done',
      ]);
      const log = logs.get(undefined)!;
      await log.find(/Administrative call by uid 61003, pid \d+: cmap: set uidgid\.uid\.61009/);
      await log.find(/Administrative call by uid 61003, pid \d+: votequorum: set the expected votes/);
      await log.find(/Administrative call by uid 0, pid \d+: control: reload/);
      await host.chorale('cmap', 'set', 'quorum.device.heuristics.mode', 'str', 'off');

      await reload(undefined, ACCESS.replace(/uidgid \{[^}]*\}/, ''));
      const get = ({ cluster, outcome }: Application) => outcome(async () => (await cluster()).map.get('bank/name'));
      expect(await operator(get)).to.equal('ACCESS_DENIED');
    });

    it('tell an application that a command needs root', async () => {
      const { code, text } = await host.run(SHOP, [...CHORALE, 'status']);
      expect(text).to.include('runs as root').and.not.include('chorale dev');
      expect(code).to.not.equal(0);
      expect((await host.run(SHOP, [...CHORALE, 'map', 'set', 'shop/cli', '1'])).code).to.equal(0);
      expect((await host.run(SHOP, [...CHORALE, 'map', 'set', 'bank/cli', '1'])).text).to.include(
        'may not write "bank/cli"',
      );
    });

    it('let an AMF component with a user act for itself alone', async () => {
      const program = join(PROJECT, 'dist/spec-tests/system/access/component.js');
      const component = (user: string, command: string[], category: string) => ({
        nodes: ['n1'],
        components: { main: { user, command, category, instantiateTimeout: 60_000 } },
      });
      const applications = {
        shop: component(`${COMPONENT.uid}:${COMPONENT.uid}`, [process.execPath, program], 'sa_aware'),
        shop2: component('nobody', ['/bin/sleep', '600'], 'local'),
      };
      await host.chorale('amf', 'load', host.write('applications.json', JSON.stringify({ applications })));
      const line = await logs.get(undefined)!.find(/outcomes: /);
      expect(line).to.include('outcomes: other ERR_ACCESS, node ERR_ACCESS, state done, map ACCESS_DENIED');
      await reload(undefined, ACCESS);
      expect(logs.get(undefined)!.text).to.not.match(/client of amf .* is disconnected/);
    });

    it('offer no service that the table of rights lacks', async () => {
      const { text } = await host.run(ROOT, ['cat', '/proc/net/unix']);
      const offered = [...text.matchAll(/ @(?:web\.)?([a-z_]+)@+$/gm)].map(([, name]) => name);
      // AMF's store refuses every client.
      const known = [
        'amf_store',
        ...Object.keys({ ...REQUEST_RIGHTS, ...CALL_RIGHTS }),
        'coordination',
        'counter',
        '_defined',
      ];
      expect(offered).to.include('cpg');
      expect([...new Set(offered)].filter((name) => !known.includes(name!))).to.deep.equal([]);
    });

    it('are part of a recording, which replays', async () => {
      await host.chorale('leave');
      await logs.get(undefined)!.find(/exiting|has stopped/i);
      const replayed = await host.chorale('replay', '--verify', '--plugins', file('recording'));
      expect(replayed).to.include('may not write "bank/cli"');
    });
  });
});
