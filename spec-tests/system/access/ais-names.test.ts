import { expect } from 'chai';
import { B_01_01, SA_TIME_END } from '../../../core/sdk/index.js';
import { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import type { SimulatedProgram } from '../../../core/sdk/testing/program.js';
import ckptPlugin, { CkptLibrary } from '../../../plugins/ckpt/index.js';
import { OpenFlags as Ckpt, Operations as CkptOperations } from '../../../plugins/ckpt/protocol.js';
import evtPlugin, { EvtLibrary } from '../../../plugins/evt/index.js';
import { ChannelOpenFlags as Evt, Operations as EvtOperations } from '../../../plugins/evt/protocol.js';
import lckPlugin, { LckLibrary } from '../../../plugins/lck/index.js';
import msgPlugin, { MsgLibrary } from '../../../plugins/msg/index.js';
import { GroupPolicy } from '../../../plugins/msg/protocol.js';
import { outcome, programOf, rule } from './granted.js';

type Call = (program: SimulatedProgram, name: string) => Promise<unknown>;

const WAIT = SA_TIME_END;
const GRANT = [rule('ckpt evt lck msg', { write: ['own/'], read: ['shared/'] })];
const CHECKPOINT = {
  creationFlags: 1,
  checkpointSize: 8,
  retentionDuration: SA_TIME_END,
  maxSections: 1,
  maxSectionSize: 8,
  maxSectionIdSize: 8,
};
const QUEUE = { creationFlags: 1, size: [64, 64, 64, 64], retentionTime: 0n };

const ckpt = (program: SimulatedProgram) => new CkptLibrary(program).initialize({}, B_01_01);
const evt = (program: SimulatedProgram) => new EvtLibrary(program).initialize({}, B_01_01);
const lck = (program: SimulatedProgram) => new LckLibrary(program).initialize({}, B_01_01);
const msg = (program: SimulatedProgram) =>
  new MsgLibrary(program).initialize({ queueGroupTrack: () => undefined }, B_01_01);
const readCheckpoint = async (program: SimulatedProgram, name: string) =>
  (await ckpt(program)).checkpointOpen(name, null, Ckpt.READ, WAIT);
const subscriber = async (program: SimulatedProgram, name: string) =>
  (await evt(program)).channelOpen(name, Evt.SUBSCRIBER, WAIT);

let operatorOf: () => SimulatedProgram;

const READS: Record<string, Call> = {
  'open a checkpoint for reading': readCheckpoint,
  'subscribe to a channel': subscriber,
  "get a queue's status": async (program, name) => (await msg(program)).queueStatusGet(name),
  'track a group': async (program, name) => (await msg(program)).queueGroupTrack(`${name}.group`, 2),
};
const WRITES: Record<string, Call> = {
  'open a checkpoint for writing': async (program, name) =>
    (await ckpt(program)).checkpointOpen(name, null, Ckpt.WRITE, WAIT),
  'create a checkpoint': async (program, name) =>
    (await ckpt(program)).checkpointOpen(`${name}.new`, CHECKPOINT, Ckpt.READ | Ckpt.CREATE, WAIT),
  "set a checkpoint's retention": async (program, name) =>
    (await readCheckpoint(program, name)).retentionDurationSet(SA_TIME_END),
  'unlink a checkpoint': async (program, name) => (await ckpt(program)).checkpointUnlink(name),
  'open a channel for publishing': async (program, name) => (await evt(program)).channelOpen(name, Evt.PUBLISHER, WAIT),
  'clear a retained event': async (program, name) => (await subscriber(program, name)).eventRetentionTimeClear(5000n),
  'unlink a channel': async (program, name) => (await evt(program)).channelUnlink(name),
  'open a lock resource': async (program, name) => (await lck(program)).resourceOpen(name, 1, WAIT),
  'open a queue': async (program, name) => (await msg(program)).queueOpen(name, null, 0, WAIT),
  'send to a queue': async (program, name) => (await msg(program)).messageSend(name, { data: 'a' }, WAIT),
  'put a queue into its own group': async (program, name) => (await msg(program)).queueGroupInsert('own/a.group', name),
  'put its own queue into a group': async (program, name) =>
    (await msg(program)).queueGroupInsert(`${name}.group`, 'own/a'),
  'reply to a message of a queue': async (program, name) => {
    const operator = await msg(operatorOf());
    const queue = await operator.queueOpen(name, null, 4, WAIT);
    operator.messageSendReceive(name, { data: 'a' }, WAIT).catch(() => undefined);
    const { senderId } = await queue.messageGet(WAIT);
    await queue.close();
    await (await msg(program)).messageReply({ data: 'b' }, senderId, WAIT);
  },
  'delete a group': async (program, name) => (await msg(program)).queueGroupDelete(`${name}.group`),
  'unlink a queue': async (program, name) => (await msg(program)).queueUnlink(name),
};

describe("a grant's prefixes in the SA Forum services", () => {
  const NAMES = ['own/a', 'shared/a', 'other/a'];
  let cluster: SimulatedCluster;

  before(async () => {
    cluster = new SimulatedCluster({ nodes: [1], plugins: () => [ckptPlugin, evtPlugin, lckPlugin, msgPlugin] });
    operatorOf = () => cluster.program(1);
    cluster.start();
    await cluster.formed(1);
    const create: Call = async (operator, name) => {
      await (await ckpt(operator)).checkpointOpen(name, CHECKPOINT, Ckpt.WRITE | Ckpt.CREATE, WAIT);
      await (await evt(operator)).channelOpen(name, Evt.PUBLISHER | Evt.CREATE, WAIT);
      await (await (await msg(operator)).queueOpen(name, QUEUE, 1, WAIT)).close();
      await (await msg(operator)).queueGroupCreate(`${name}.group`, GroupPolicy.ROUND_ROBIN);
    };
    for (const name of NAMES) await cluster.settled(create(cluster.program(1), name));
  });
  after(() => cluster.close());

  async function deniedNames(call: Call): Promise<string[]> {
    const denied = [];
    for (const name of NAMES) {
      const program = programOf(cluster, 1, { uid: 7, grant: GRANT });
      const result = await cluster.settled(Promise.resolve(outcome(call(program, name))));
      program.kill();
      if (result === 'SA_AIS_ERR_ACCESS') denied.push(name);
      else expect(result, name).to.be.oneOf(['done', 'SA_AIS_ERR_NOT_EXIST', 'SA_AIS_ERR_EXIST']);
    }
    return denied;
  }

  for (const [what, call] of Object.entries(READS))
    it(`need "read" to ${what}`, async () => expect(await deniedNames(call)).to.deep.equal(['other/a']));

  it('let no client change an object through a handle that it is reopening for reading', async () => {
    const [own, shared] = ['own/race', 'shared/race'].map((name) => new TextEncoder().encode(name));
    const operator = cluster.program(1);
    for (const name of ['own/race', 'shared/race']) {
      await cluster.settled(
        ckpt(operator).then((it) => it.checkpointOpen(name, CHECKPOINT, Ckpt.WRITE | Ckpt.CREATE, WAIT)),
      );
      await cluster.settled(evt(operator).then((it) => it.channelOpen(name, Evt.PUBLISHER | Evt.CREATE, WAIT)));
    }
    const program = programOf(cluster, 1, { uid: 7, grant: GRANT });
    const callsOf = (library: object) =>
      (library as { call: (...call: object[]) => Promise<unknown> }).call.bind(library);
    const races = [
      [await cluster.settled(ckpt(program)), CkptOperations, CkptOperations.retentionSet, Ckpt.READ],
      [await cluster.settled(evt(program)), EvtOperations, EvtOperations.clear, Evt.SUBSCRIBER],
    ] as const;
    for (const [library, { open, close }, change, flags] of races) {
      const [call, handle] = [callsOf(library), { handle: 9, channel: 9, track: false }];
      await cluster.settled(call(open, { ...handle, name: own, flags }));
      const calls = [call(close, handle), call(open, { ...handle, name: shared, flags })];
      calls.push(call(change, { ...handle, duration: 0n, event: 5000n }));
      const outcomes = await cluster.settled(Promise.all(calls.map(outcome)));
      expect(outcomes).to.deep.equal(['done', 'done', 'SA_AIS_ERR_ACCESS']);
    }
  });

  for (const [what, call] of Object.entries(WRITES))
    it(`need "write" to ${what}`, async () => expect(await deniedNames(call)).to.deep.equal(['shared/a', 'other/a']));
});
