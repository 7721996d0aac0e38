import { copyFileSync, renameSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { AdminOperation, AmfLibrary } from 'chorale/amf';
import { openCfg } from 'chorale/cfg';
import { CkptLibrary, CreationFlags, OpenFlags, type CkptCheckpoint } from 'chorale/ckpt';
import { CpgClient } from 'chorale/cpg';
import * as msg from 'chorale/msg';
import {
  B_01_01,
  SA_TIME_END,
  SA_TIME_ONE_SECOND,
  daemonBindings,
  type LibraryBindings,
  type SaError,
} from 'chorale/sdk';
import { connect } from '../../../core/client/connect.js';
import { nodeClock } from '../../../core/platform/node-clock.js';
import { configurationText } from '../interop/lab-configuration.js';
import { Lab, needsLab, type Daemon } from '../interop/lab.js';
import { SatelliteLab } from '../interop/satellite-lab.js';
import { SLICE } from '../../support/effort.js';
import { eventually } from '../../support/wait.js';
import { Application } from './application.js';
import { overviewOf } from './inspect.js';
import { now } from './writing.js';

const SETTINGS = { nodes: 3, transport: 'udpu', clientsOutside: true } as const;
/** Only then do both sides of a partition make changes that a merge has to reconcile. */
const EVERY_SIDE_SERVES = { ...SETTINGS, sections: ['ais {\n  require_quorum: no\n}'] };
const text = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes);
const bindingsOf = ({ socket }: Daemon): LibraryBindings => daemonBindings({ path: socket });

/** A member of a group, and what it has seen: messages, and `-NODE` for each process that left. */
interface Member {
  readonly client: CpgClient;
  readonly seen: string[];
  nodes: number[];
  hasEnded: boolean;
}

/** Short schedules that random faults seldom hit. The slice leaves them to the simulator's tests of the same cases. */
describe('a cluster under fixed schedules of faults', function () {
  if (SLICE) return;
  needsLab(this);
  this.timeout(600_000);
  let lab: Lab;
  let members: Member[] = [];
  afterEach(async () => {
    for (const { client } of members) client.close();
    members = [];
    await lab.close();
  });

  async function startRing(): Promise<[Daemon, Daemon, Daemon]> {
    const daemons = lab.start('chorale', 'chorale', 'chorale');
    await lab.oneRing();
    return daemons as [Daemon, Daemon, Daemon];
  }

  it('completes a key rotation that a node joins with the new key, and the next one', async () => {
    const settings = { ...SETTINGS, transport: 'knet', token: 3000, encryption: ['aes256', 'sha256'] } as const;
    lab = new Lab(settings);
    const daemons = [1, 2, 3].map((host) => lab.daemon(host, 'chorale'));
    const [one, two, three] = daemons as [Daemon, Daemon, Daemon];
    const giveKey = ({ host }: Daemon): void => {
      copyFileSync(lab.keyFile, lab.file('copy'));
      renameSync(lab.file('copy'), lab.file(`${host}.key`));
    };
    const reload = async (): Promise<void> => {
      await using cfg = await openCfg({ path: one.socket });
      await cfg.reload();
    };
    const onlyKey = async (other?: string): Promise<string> =>
      eventually('one key on all nodes', async () => {
        const keys = (await Promise.all(daemons.map(overviewOf))).flatMap((view) => view.keys!.accepted);
        return new Set(keys).size === 1 && keys[0] !== other && keys[0];
      });
    for (const daemon of daemons) {
      giveKey(daemon);
      daemon.configuration = lab.file(`${daemon.host}.conf`);
      writeFileSync(daemon.configuration, configurationText(settings, lab.file(`${daemon.host}.key`)));
    }
    for (const daemon of [one, two]) daemon.start();
    await lab.oneRing();
    lab.makeKey();
    for (const daemon of [one, three]) giveKey(daemon);
    await reload();
    await one.output.find(/waits for node 2/, 0, one.name);
    three.start();
    await three.on([3]);
    giveKey(two);
    await lab.oneRing();
    const second = await onlyKey();
    const ring = await lab.oneRing();
    lab.makeKey();
    daemons.forEach(giveKey);
    await reload();
    await onlyKey(second);
    expect(await lab.oneRing()).to.equal(ring);
  });

  it('keeps what the last quorate side did, when its last member meets a stale node', async () => {
    lab = new Lab({ ...EVERY_SIDE_SERVES, services: ['chorale/ckpt', 'chorale/amf'] });
    const application = new Application(lab);
    const [one, two, three] = await startRing();
    const open = async (daemon: Daemon): Promise<CkptCheckpoint> => {
      const ckpt = await new CkptLibrary(bindingsOf(daemon)).initialize({}, B_01_01);
      const sizes = { checkpointSize: 1000, maxSections: 10, maxSectionSize: 100, maxSectionIdSize: 10 };
      const attributes = { creationFlags: CreationFlags.WR_ALL_REPLICAS, retentionDuration: SA_TIME_END, ...sizes };
      return ckpt.checkpointOpen('bank', attributes, OpenFlags.CREATE | OpenFlags.READ | OpenFlags.WRITE, SA_TIME_END);
    };
    const [stale, current] = [await open(one), await open(two)];
    for (const sectionId of ['account', 'other']) await stale.sectionCreate({ sectionId }, '0 coins');
    await eventually('the application', () => application.copies.length > 0);
    lab.split([1], [2, 3]);
    await Promise.all([one.on([1]), two.on([2, 3])]);
    await stale.sectionOverwrite('other', '1 coin');
    await current.sectionOverwrite('account', '100 coins');
    const amf = await new AmfLibrary({ path: two.socket }, undefined).initialize({}, B_01_01);
    await amf.administer(AdminOperation.LOCK, 'safApp=single');
    await eventually('the lock', () => amf.isDone(AdminOperation.LOCK, 'safApp=single'));
    await three.kill();
    await two.on([2]);
    const lockedAt = now();
    lab.heal();
    await lab.oneRing();
    for (const checkpoint of [stale, current]) {
      expect(text((await checkpoint.read([{ sectionId: 'account' }]))[0])).to.equal('100 coins');
    }
    // No event says that a start stays away: the copy that follows the unlock has to be the first.
    await sleep(3000);
    const unlockedAt = now();
    await amf.administer(AdminOperation.UNLOCK, 'safApp=single');
    const next = await eventually('a copy', () => application.copies.find(({ to }) => to > lockedAt));
    expect(next.from).to.be.above(unlockedAt);
  });

  it('marks a message as redelivered that a reader got before it lost its queue in a merge', async () => {
    lab = new Lab({ ...EVERY_SIDE_SERVES, services: ['chorale/msg'] });
    const [one, two] = await startRing();
    const handles = [one, two].map((daemon) => new msg.MsgLibrary(bindingsOf(daemon)).initialize({}, B_01_01));
    const [cutOff, majority] = (await Promise.all(handles)) as [msg.Msg, msg.Msg];
    const attributes = { creationFlags: msg.CreationFlags.PERSISTENT, size: [1e6, 1e6, 1e6, 1e6], retentionTime: 0n };
    const open = (handle: msg.Msg): Promise<msg.MsgQueue> =>
      handle.queueOpen('jobs', attributes, msg.OpenFlags.CREATE, SA_TIME_END);
    const [sent, got] = [new Set<string>(), new Set<string>()];
    for (let merge = 0; merge < 3; merge++) {
      const first = await open(cutOff);
      lab.split([1], [2, 3]);
      await Promise.all([one.on([1]), two.on([2, 3])]);
      const second = await open(majority);
      const reading = (async (): Promise<never> => {
        for (;;) {
          const data = `${sent.size}`;
          await cutOff.messageSend('jobs', { priority: 0, data }, SA_TIME_END);
          sent.add(data);
          got.add(text((await first.messageGet(SA_TIME_END)).message.data));
        }
      })().catch((error: SaError) => error.spec);
      await eventually('a message', () => got.has(`${sent.size - 1}`) || got.has(`${sent.size - 2}`));
      lab.heal();
      expect(await reading).to.equal('SA_AIS_ERR_BAD_HANDLE');
      await majority.messageSend('jobs', { priority: 3, data: 'end' }, SA_TIME_END);
      for (;;) {
        const { message, redelivered = false } = await second.messageGet(60n * SA_TIME_ONE_SECOND);
        const data = text(message.data);
        if (data === 'end') break;
        expect(redelivered || !got.has(data), `message ${data} came again unmarked`).to.equal(true);
        got.add(data);
      }
      expect([...sent].filter((data) => !got.has(data))).to.deep.equal([]);
      await second.close();
    }
  });

  describe('with a satellite', () => {
    let ring: Daemon[];
    let satellite: Daemon;
    beforeEach(async () => {
      const own = (lab = new SatelliteLab(4, 1000, true));
      // The cluster must not give the satellite up during a schedule.
      const section = `satellites {\n  keyfile: ${own.masterKeyFile}\n  nodeids: 1000-1999\n  lease: 60000\n}`;
      lab.configure({ ...SETTINGS, sections: [section] });
      ring = await startRing();
      satellite = own.satellite(4, [1, 2, 3]).start();
    });

    const parent = (): Promise<number> =>
      eventually('a parent', async () => {
        const view = await overviewOf(satellite).catch(() => undefined);
        return view?.parent?.state === 'live' && view.parent.nodeId;
      });

    /** Always with the same pid, as a program that outlives its daemon. */
    async function join({ socket }: Daemon): Promise<Member> {
      const connection = await eventually('the daemon', () => connect('cpg', { path: socket }).catch(() => undefined));
      const client = new CpgClient(connection, { pid: 77, clock: nodeClock });
      const member: Member = { client, seen: [], nodes: [], hasEnded: false };
      members.push(member);
      void client.ended.then(() => (member.hasEnded = true));
      client.listen((event) => {
        if (event.kind === 'message') member.seen.push(text(event.data));
        if (event.kind !== 'membership') return;
        member.nodes = event.members.map(({ nodeId }) => nodeId);
        member.seen.push(...event.left.map(({ nodeId }) => `-${nodeId}`));
      });
      await client.join('news');
      return member;
    }

    async function cutOff(host: number): Promise<void> {
      const rest = [1, 2, 3].filter((other) => other !== host);
      lab.split([host], [...rest, satellite.host]);
      await Promise.all([ring[host - 1]!.on([host]), ring[rest[0]! - 1]!.on(rest)]);
    }

    it('serves a program that joins again, after a restart of the satellite, while its old parent merges back', async () => {
      const observers = await Promise.all(ring.map(join));
      let program = await join(satellite);
      for (const order of ['join first', 'merge first', 'both at once']) {
        await eventually('the program', () => observers.every(({ nodes }) => nodes.includes(1004)));
        await cutOff(await parent());
        await satellite.kill();
        satellite.start();
        await parent();
        if (order !== 'join first') lab.heal();
        if (order === 'merge first') await ring[0]!.on([1, 2, 3]);
        program = await join(satellite);
        if (order === 'join first') lab.heal();
        await Promise.all(ring.map((daemon) => daemon.on([1, 2, 3])));
        await eventually(`messages in both directions (${order})`, async () => {
          // Losing the connection is allowed; silence is not.
          if (program.hasEnded) program = await join(satellite);
          await observers[0]!.client.multicast(`to ${order}`);
          await program.client.multicast(`from ${order}`).catch(() => undefined);
          return program.seen.includes(`to ${order}`) && observers.every(({ seen }) => seen.includes(`from ${order}`));
        });
      }
    });

    for (const which of ['its parent', 'another node']) {
      it(`shows its program leave to a member that missed messages, when ${which} was cut off`, async () => {
        const host = which === 'its parent' ? await parent() : ((await parent()) % 3) + 1;
        const [member, program] = [await join(ring[host - 1]!), await join(satellite)];
        await eventually('the program', () => member.nodes.includes(1004));
        await cutOff(host);
        await program.client.multicast('missed');
        await eventually('the first message', () => program.seen.includes('missed'));
        lab.heal();
        await ring[host - 1]!.on([1, 2, 3]);
        await program.client.multicast('later');
        await eventually('the second message', () => member.seen.includes('later'));
        expect(member.seen).to.deep.equal(['-1004', 'later']);
      });
    }
  });
});
