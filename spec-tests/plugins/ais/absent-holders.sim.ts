import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { B_01_01, SA_TIME_END as END, definePlugin } from 'chorale/sdk';
import { SimulatedCluster, type ConfiguredCluster } from 'chorale/testing';
import { acceptLoss } from '../../../core/daemon/accept-loss.js';
import type { CkptEngine } from '../../../plugins/ckpt/engine.js';
import { CkptLibrary } from '../../../plugins/ckpt/index.js';
import { LckLibrary, LockMode } from '../../../plugins/lck/index.js';
import { RegisterEngine, RegisterLibrary, SERVICE } from '../../core/sdk/register.js';
import { initFile } from '../../system/whole/files.js';
import { A1, RWC, text } from '../ckpt/cluster.js';
import { outcomeName } from './cluster.js';

const AUTOMATIC = { dispatch: 'automatic' } as const;
const REGISTER = definePlugin({
  name: 'register',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  create: (context) => new RegisterEngine(context, true),
});
const FENCING = `service {\nname: chorale/fence\n}
fencing {
  device {\nname: switch\nagent: fence_switch\n}
  node {\nname: n3\nmethod {\nname: power\ndevice {\nname: switch\nport: 3\n}\n}\n}
}
`;

describe('two nodes that have restarted out of reach of the third', () => {
  let cluster: ConfiguredCluster;
  let lines: string[];

  async function boot(more = ''): Promise<void> {
    lines = [];
    const file = initFile(3, 'chorale/ckpt', 'chorale/lck') + more;
    cluster = await SimulatedCluster.fromConfiguration(file, {
      log: (line) => lines.push(line),
      plugins: () => [REGISTER],
    });
    await cluster.start();
    await cluster.formed(1, 2, 3);
  }
  beforeEach(() => boot());
  afterEach(() => cluster.close());

  async function restart(): Promise<void> {
    await cluster.run(1000);
    cluster.partition([1, 2], [3]);
    for (const node of [1, 2]) cluster.powerOff(node);
    await cluster.start(1, 2);
    await cluster.formed(1, 2);
  }

  async function open(node: number) {
    const ckpt = await new CkptLibrary(cluster.program(node)).initialize({}, B_01_01, AUTOMATIC);
    return ckpt.checkpointOpen('C', { ...A1, retentionDuration: END }, RWC, END);
  }

  const create = (node: number, data: string) =>
    cluster.settled(open(node).then((one) => one.sectionCreate({ sectionId: 's' }, data)));
  const read = (node: number): Promise<string> =>
    open(node)
      .then((one) => one.read([{ sectionId: 's' }]))
      .then(([data]) => text(data), outcomeName);
  const register = (node: number) => new RegisterLibrary(cluster.program(node)).initialize({}, B_01_01, AUTOMATIC);
  const get = (node: number): Promise<string> =>
    register(node)
      .then((one) => one.get('key'))
      .catch(outcomeName);
  const status = (node: number): string =>
    (cluster.node(node).host.service('ckpt')!.engine as CkptEngine).quorumConditions.map((one) => one.text).join();
  const accept = (node: number) => cluster.settled(acceptLoss(cluster.node(node).host, 'ckpt'));

  async function expectWait(call: Promise<unknown>): Promise<void> {
    let hasEnded = false;
    void call.then(() => (hasEnded = true));
    await cluster.run(60_000);
    expect(hasEnded, 'the call has ended').to.equal(false);
  }

  it('wait for its checkpoint until it returns, and say so', async () => {
    await create(1, 'kept');
    await restart();
    const reading = read(1);
    await expectWait(reading);
    expect(status(2)).to.match(/node 3 \(n3\) may have later changes.*chorale accept-loss ckpt/);
    cluster.partition();
    expect([await cluster.settled(reading), status(2)]).to.deep.equal(['kept', '']);
  });

  it('go on when the loss is accepted on either, and keep their writes when it returns', async () => {
    await create(1, 'old');
    await rejects(accept(1), /it waits for no node/);
    await restart();
    const reading = read(1);
    await expectWait(reading);
    await accept(2);
    expect(await cluster.settled(reading)).to.equal('NOT_EXIST');
    expect(lines.join('\n')).to.include('on node 1 (n1) goes on without the last changes of node 3 (n3)');
    await create(1, 'new');
    cluster.partition();
    await cluster.formed(1, 2, 3);
    expect(await cluster.settled(read(3))).to.equal('new');
  });

  it('go on when it is fenced only in a plugin that stores no snapshot', async () => {
    cluster.close();
    await boot(FENCING);
    await create(1, 'may be stored');
    await cluster.settled(register(1).then((one) => one.put('key', 'lost')));
    await restart();
    const [reading, getting] = [read(1), get(1)];
    await expectWait(getting);
    for (const node of [1, 2])
      cluster.machine(node).install('fence_switch', (agent) => {
        cluster.powerOff(3);
        agent.exit(0);
      });
    expect(await cluster.settled(getting)).to.equal('NOT_EXIST');
    expect(lines.join('\n')).to.include('without the last changes of node 3 (n3), because it is fenced');
    await expectWait(reading);
  });

  it('go on in such a plugin when an operator tells one of them that it is off', async () => {
    await cluster.settled(register(1).then((one) => one.put('key', 'lost')));
    await restart();
    cluster.powerOff(3);
    expect(cluster.node(1).authority.acknowledge(3)).to.equal(undefined);
    for (const node of [2, 1]) expect(await cluster.settled(get(node))).to.equal('NOT_EXIST');
  });

  it('go on waiting after another restart', async () => {
    await create(1, 'kept');
    await restart();
    await restart();
    await expectWait(read(1));
  });

  it('wait for nobody if nothing was stored', async () => {
    await restart();
    expect(await cluster.settled(read(1))).to.equal('NOT_EXIST');
  });

  it('grant its lock when its holder has been told', async () => {
    let holders = 0;
    async function lock(node: number): Promise<number> {
      const callbacks = { lockStripped: () => void holders-- };
      const lck = await new LckLibrary(cluster.program(node)).initialize(callbacks, B_01_01, AUTOMATIC);
      await (await lck.resourceOpen('R', 1, END)).lock(LockMode.EX, 0, 0n, END);
      return ++holders;
    }
    await cluster.settled(lock(3));
    await restart();
    expect(await cluster.settled(lock(1))).to.equal(1);
  });
});
