import { rejects } from 'node:assert/strict';
import { CsErrorCode } from '../../core/base/errors.js';
import { openCfg } from '../../core/services/cfg/client/index.js';
import { openCmap } from '../../core/services/cmap/client/index.js';
import { connect } from '../../core/client/connect.js';
import { ControlClient } from '../../core/client/control-client.js';
import { openCpg, type CpgClient } from '../../core/services/cpg/client/index.js';
import { openEvs } from '../../core/services/evs/client/index.js';
import { openQuorum } from '../../core/services/quorum/client/index.js';
import { openVotequorum } from '../../core/services/votequorum/client/index.js';
import { requestMessage } from '../../core/client/protocol/client-message.js';
import { DATA_LIMIT, GROUP_LIMIT } from '../../core/services/evs/protocol.js';
import { Operations as Clm } from '../../plugins/clm/protocol.js';
import { AT_ONCE, MEMBERSHIP, atOnce, fill, ignored, range, row, times, type Row, type Scenario } from './row.js';
import type { Rig } from './rig.js';
import { sendZeroCopy } from './zero-copy.js';

/** Each of 300 clients does the work, and then all close. */
function clients<C extends { close(): unknown }>(
  open: (options: Rig['options']) => Promise<C>,
  work: (client: C, index: number) => Promise<unknown>,
): Row['run'] {
  return async (rig) => {
    const all = await rig.open(open);
    await Promise.all(all.map(work));
    await Promise.all(all.map((client) => client.close()));
  };
}

/** For requests that the libraries do not send in this form. All their fields are zero. */
async function sendBlank(rig: Rig, service: string, ids: readonly number[]): Promise<void> {
  const [connection] = await rig.open((options) => connect(service, options), 1);
  for (const id of ids) await atOnce(() => connection!.request(requestMessage(id, new Uint8Array(16))));
}

const cpg: Scenario = {
  name: 'cpg',
  service: 'cpg',
  rows() {
    let all: CpgClient[];
    return [
      // A process can join a group only once.
      fill('JOIN; 300 groups', async (rig) => {
        all = await rig.open(openCpg);
        for (const client of all) client.listen(() => undefined);
        await atOnce((i) => all[i]!.join(`g${i}`));
      }),
      row('MULTICASTS; 300 floods', () => atOnce((i) => times(300, () => all[i]!.multicast('a short message')))),
      row('MCAST, PARTIAL_MCAST; 300 of 256 KiB or 2 MiB', () =>
        atOnce((i) => all[i]!.multicast(new Uint8Array(i % 10 ? 2 ** 18 : 2 ** 21))),
      ),
      row('MEMBERSHIP, LOCAL_GET, ITERATION_INITIALIZE, ITERATION_NEXT, ITERATION_FINALIZE; 300 clients', () =>
        atOnce((i) => Promise.all([all[i]!.members(`g${i}`), all[i]!.localNode(), all[i]!.groups()])),
      ),
      MEMBERSHIP,
      row('LEAVE, FINALIZE; 300 clients', () => atOnce((i) => all[i]!.leave().then(() => all[i]!.close()))),
      row('ZERO_COPY_ALLOCATE, ZERO_COPY_EXECUTE, ZERO_COPY_FREE; 300 of 64 KiB or 1 MiB', sendZeroCopy),
    ];
  },
};

const others: Scenario = {
  name: 'core',
  service: 'control',
  rows: () => [
    row(
      'cmap.SET, cmap.GET, cmap.ADJUST, cmap.DELETE, cmap.TRACK_ADD, cmap.TRACK_DELETE; 300 trackers of 16 KiB',
      clients(openCmap, async (cmap, i) => {
        const tracker = await cmap.onChange('bench.0', () => undefined);
        await cmap.set(`bench.${i}`, 'binary', new Uint8Array(16_384));
        await cmap.get(`bench.${i}`);
        await cmap.set(`bench.${i}`, 'u32', 1);
        await cmap.inc(`bench.${i}`);
        await cmap.delete(`bench.${i}`);
        await tracker.stop();
      }),
    ),
    row(
      'cmap.SET_MAP, cmap.ITERATOR_INIT, cmap.ITERATOR_NEXT, cmap.ITERATOR_FINALIZE; statistics of 300 clients',
      clients(
        (options) => openCmap({ ...options, map: 'stats' }),
        async (cmap) => {
          const keys = cmap.keys('stats.ipcs.');
          await keys.next();
          await keys.return();
        },
      ),
    ),
    row(
      'evs.JOIN, evs.MCAST, evs.MEMBERSHIP_GET, evs.LEAVE; 300 members of 50 groups, 300 short messages and a long one',
      clients(openEvs, async (evs, i) => {
        const groups = range(GROUP_LIMIT).map(String);
        evs.listen(() => undefined);
        await evs.join(...groups);
        await evs.mcastJoined(new Uint8Array(i === 0 ? DATA_LIMIT : 100));
        await evs.membership();
        await evs.leave(...groups);
      }),
    ),
    row('quorum.0, quorum.1, quorum.2, quorum.3, quorum.4; 300 clients ask and track', async (rig) => {
      await clients(openQuorum, (one) => Promise.all([one.quorate(), one.trackStart().then(() => one.trackStop())]))(
        rig,
      );
      await sendBlank(rig, 'quorum', [3, 4]);
    }),
    row(
      'votequorum.0, votequorum.1, votequorum.2, votequorum.3, votequorum.4; 300 trackers set votes',
      clients(openVotequorum, async (one) => {
        await one.trackStart();
        await Promise.all([one.info(), one.setExpectedVotes(3), one.setVotes(1, 2)]);
        await one.trackStop();
      }),
    ),
    row(
      'votequorum.5, votequorum.6, votequorum.7, votequorum.8, votequorum.9; a device, and 300 polls',
      async (rig) => {
        const [one] = await rig.open(openVotequorum, 1);
        const [control] = await rig.open(ControlClient.connect, 1);
        const [representative, seq] = (await control!.status()).ringId!.split('.').map((part) => parseInt(part, 16));
        const device = await one!.registerQdevice('device');
        await atOnce((i) => device.poll({ representative: representative!, seq: seq! }, i % 2 === 0));
        await device.masterWins(false);
        await device.rename('other');
        await device.unregister();
      },
    ),
    row(
      'cfg.0, cfg.1, cfg.5, cfg.6, cfg.8, cfg.9, cfg.10, cfg.11; 300 clients ask, track and reopen the logs',
      async (rig) => {
        await clients(openCfg, async (cfg) => {
          await cfg.trackStart();
          await Promise.all([
            cfg.ringStatus(),
            cfg.nodeAddresses(1),
            cfg.localNode(),
            cfg.nodeStatus(1),
            cfg.reopenLogs(),
          ]);
          await cfg.trackStop();
        })(rig);
        await sendBlank(rig, 'cfg', [1]);
      },
    ),
    row(
      'cfg.7; 300 reloads',
      clients(openCfg, (cfg) => cfg.reload()),
    ),
    row('cfg.3, cfg.4; 300 clients refuse a shutdown', async (rig) => {
      const [one, ...all] = await rig.open(openCfg, 1 + AT_ONCE);
      for (const cfg of all) cfg.listen(() => void ignored(cfg.replyToShutdown(false)));
      await atOnce((i) => all[i]!.trackStart());
      await rejects(one!.tryShutdown(), { code: CsErrorCode.ERR_BUSY });
      for (const cfg of all) cfg.close();
    }),
    row('cfg.2; a node is killed', async (rig) => {
      await rig.start(2);
      const [cfg] = await rig.open(openCfg, 1);
      await rig.stop(2, () => cfg!.killNode(2, 'a benchmark'));
    }),
    row('clm.track, clm.nodeGet, clm.trackStop; 300 clients', async (rig) => {
      const all = await rig.callers(undefined, 'clm');
      await atOnce((i) =>
        Promise.all([
          all[i]!.call(Clm.track, { changes: true }),
          all[i]!.call(Clm.nodeGet, { node: 1 }),
          all[i]!.call(Clm.trackStop),
        ]),
      );
      for (const client of all) client.close();
    }),
    row(
      'STATUS, OVERVIEW, DUMP, LOG, LISTS, STATE_DIR, DURABLE_STATE; 300 clients',
      clients(ControlClient.connect, async (control) => {
        await Promise.all([control.status(), control.overview(), control.dump(), control.log()]);
        await Promise.all([
          control.lists({ search: '', skip: 0, limit: 100 }),
          control.stateDirIdentity(),
          control.durableState(),
        ]);
      }),
    ),
    row('RELOAD, LOAD, RESTART, UNLOAD; one plugin', async (rig) => {
      const control = await rig.control();
      await control.reload();
      await control.load('chorale/lck');
      await control.restart('lck');
      await control.unload('lck', { force: true });
    }),
  ],
};

export const CORE_SERVICES = [cpg, others];
