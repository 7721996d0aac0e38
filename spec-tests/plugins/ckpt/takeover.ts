import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { expect } from 'chai';
import { CkptLibrary } from 'chorale/ckpt';
import { MsgLibrary } from 'chorale/msg';
import { B_01_01, SA_TIME_ONE_SECOND } from 'chorale/sdk';
import { NAME, openSessions, text } from '../../../examples/hot-standby/sessions.js';
import { TestCluster } from '../../core/cli/processes.js';
import { execFileSync } from '../../support/commands.js';
import { range } from '../../support/effort.js';
import { programFile } from '../../support/program-file.js';
import { C_SOURCES, buildFolder, makeLibraries } from '../ais/c-build.js';

const ROOT = resolve(import.meta.dirname, '../../..');
const EXAMPLE = join(ROOT, 'examples/hot-standby');

function buildServer(directory: string): string[] {
  const built = buildFolder();
  const libraries = ['Amf.so.0', 'Ckpt.so.1', 'Msg.so.1'].map((name) => `${built}/opensaf/libSa${name}`);
  makeLibraries(['FAMILY=opensaf', ...libraries]);
  const flags = [
    '-Wall',
    '-Wextra',
    '-Werror',
    '-DSA_AIS_OPENSAF',
    `-I${C_SOURCES}/include`,
    `-Wl,-rpath,${built}/opensaf`,
  ];
  execFileSync('cc', [...flags, '-o', join(directory, 'server'), join(EXAMPLE, 'server.c'), ...libraries]);
  return [join(directory, 'server')];
}

/**
 * Runs examples/hot-standby on three daemons, kills the active server while it stores sessions, and checks that the standby has all
 * that were acknowledged. Returns the time to its first answer, and the time that the restarted server takes to load.
 */
export async function takeOver(
  language: 'TypeScript' | 'C',
  count: number,
): Promise<{ takeoverMs: number; loadMs: number }> {
  const services = ['chorale/ckpt', 'chorale/msg', 'chorale/amf'];
  const cluster = await TestCluster.make({ nodes: 3, services, quorum: ['provider: corosync_votequorum'] });
  const handles: { finalize(): Promise<void> }[] = [];
  try {
    const command =
      language === 'C' ? buildServer(cluster.directory) : [process.execPath, ...programFile(join(EXAMPLE, 'main.ts'))];
    const server = { category: 'sa_aware', recovery: 'component_failover', instantiate: command.join(' ') };
    const applications = { sessions: { nodes: ['n1', 'n2'], components: { server } } };
    writeFileSync(join(cluster.directory, 'amf.json'), JSON.stringify({ applications }));
    for (const id of [1, 2, 3]) cluster.configure(id, ['token: 3000']);
    const hosts = (await cluster.formed()).slice(0, 2);
    const roles = await Promise.all(hosts.map(({ log }) => log.find(/is active$|stands by$/)));
    const active = hosts[roles.findIndex((line) => line.endsWith('is active'))]!;

    const options = { path: join(cluster.runDirectory, 'choraled-n3.sock') };
    const msg = await new MsgLibrary(options).initialize({}, B_01_01);
    const ckpt = await new CkptLibrary(options).initialize({}, B_01_01);
    handles.push(msg, ckpt);
    const ask = async (data: string, seconds = 30n, priority = 3): Promise<string> =>
      text((await msg.messageSendReceive(NAME, { data, priority }, seconds * SA_TIME_ONE_SECOND)).message.data);
    const checkpoint = await openSessions(ckpt);
    const acknowledged = new Map(range(0, count).map((i) => [`s${i}`, `${i}`.padEnd(100, '.')]));
    const unwritten = acknowledged.entries();
    const fill = async (): Promise<void> => {
      for (const [sectionId, value] of unwritten) await checkpoint.sectionCreate({ sectionId }, value);
    };
    await Promise.all(range(0, 256).map(fill));
    // A sample of these is read back, and every session that a request stores.
    const checked = range(0, 100).map((i) => `s${Math.floor((i * count) / 100)}`);
    const put = async (id: string): Promise<void> => {
      // The request that the server has taken when it is killed gets no answer.
      expect(await ask(`put ${id} of-${id}`, 2n).catch(() => ask(`put ${id} of-${id}`))).to.equal('stored');
      acknowledged.set(id, `of-${id}`);
      checked.push(id);
    };
    const before = await ask('status');
    const mark = active.log.all.length;
    const puts = range(0, 50).map((i) => put(i % 2 === 0 ? `new${i}` : `s${i}`));
    await puts[20];
    process.kill(Number(before.split(' ')[1]), 'SIGKILL');
    const killedAt = performance.now();
    await setTimeout(10);
    // Ahead of the waiting requests, so that this is the standby's first answer.
    expect((await ask('status', 30n, 0)).split(' ')[1]).to.not.equal(before.split(' ')[1]);
    const takeoverMs = performance.now() - killedAt;

    await Promise.all(puts);
    const loaded = await active.log.find(/has loaded \d+ sessions/, mark);
    const [, sessions, loadMs] = /(\d+) sessions in (\d+) ms/.exec(loaded)!.map(Number);
    expect(sessions).to.be.at.least(count);
    expect(await ask('status')).to.contain(`has ${acknowledged.size} sessions`);
    for (const id of checked) expect(await ask(`get ${id}`), id).to.equal(acknowledged.get(id));
    return { takeoverMs, loadMs: loadMs! };
  } finally {
    for (const handle of handles) await handle.finalize();
    await cluster.close();
  }
}
