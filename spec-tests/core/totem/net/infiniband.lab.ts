import { setTimeout as pause } from 'node:timers/promises';
import { expect } from 'chai';
import type { Card } from '../../../support/lab/verbs/card.js';
import { ADDRESSES, fabric, isEmulated, missing } from '../../../support/lab/verbs/fabric.js';
import { eventually } from '../../../support/wait.js';
import { closeNodes, plain, startNode, startNodes, untilAllHear, untilFree, type Node } from './probe.js';
import { reservePort } from '../../../../core/platform/free-port.js';

const HOST = '127.0.0.1';

/** Both nodes are on the loopback interface, which stands for an IPoIB bond of the stand-in's two devices. */
describe('net: transport iba on InfiniBand', () => {
  let card: Card;
  let lines: string[];
  const log = { enabled: () => true, log: (_severity: string, text: string) => void lines.push(text) };
  // No periodic check comes in time to help.
  const start = (): Promise<Node[]> => startNodes(ADDRESSES.slice(0, 2), { transport: 'iba', downcheck: 600_000, log });
  const logged = (text: string, count: number): Promise<true> =>
    eventually(text, () => lines.filter((line) => line.includes(text)).length === count);

  before(function () {
    if (missing !== undefined && process.env['CI'] === 'true')
      throw new Error(`the tests need ${missing}: see .ci/run`);
    if (missing !== undefined || isEmulated) this.skip();
    card = fabric().card!;
  });
  beforeEach(() => {
    lines = [];
    card.tell(`infiniband ${HOST}`);
    card.setIpoib('lo', HOST, 0);
  });
  afterEach(() => {
    closeNodes();
    card.tell('ethernet');
    card.clearIpoib();
  });

  it('follows a bond to its other device and back, and the ring is told of no outage', async () => {
    const nodes = await start();
    for (const [from, to, times] of [
      [0, 1, 2],
      [1, 0, 4],
    ] as const) {
      card.tell(`cable ${from} out`, `cable ${to} in`);
      // The bond's link monitor is slower than the device's event.
      await pause(50);
      card.setIpoib('lo', HOST, to);
      await logged(`the ring uses RDMA device standin${to}: InfiniBand`, times);
      await untilAllHear(nodes);
    }
    for (const node of nodes) {
      expect(node.probe.interfaceStates).to.deep.equal([true]);
      await untilFree(node);
    }
  });

  it('reaches virtual functions, which need the routing header', async () => {
    card.tell('grh required');
    await untilAllHear(await start());
  });

  it('follows new LIDs', async () => {
    const nodes = await start();
    card.tell('lids change');
    await untilAllHear(nodes);
  });

  it('uses the partition of its interface, wherever the table has it', async () => {
    // Limited members of the default partition cannot reach each other.
    card.tell('partitions 7fff,0001,8002,8001');
    card.setIpoib('lo', HOST, 0, 0x8001);
    const nodes = await start();
    await logged('InfiniBand, partition 0x8001', 2);
    card.tell('partitions 7fff,8001');
    await untilAllHear(nodes);
    expect(lines).to.have.length(2);
  });

  it('is down, and says why, until its port is a member of the partition', async () => {
    card.setIpoib('lo', HOST, 0, 0x8001);
    const { probe } = await startNode({ ...plain(reservePort()), transport: 'iba', log });
    expect(probe.interfaceStates).to.deep.equal([false]);
    await logged('127.0.0.1 is in InfiniBand partition 0x8001, of which port 1 of standin0 is not a member', 1);
    card.tell('partitions ffff,0001');
    await logged('is a limited member', 1);
    expect(probe.interfaceStates).to.deep.equal([false, true]);
  });
});
