import { expect } from 'chai';
import { silentLogger } from 'chorale/sdk/engine';
import { Member, type Turn } from '../../../../plugins/cman/qdisk/engine/member.js';
import { DiskState, Message, idleBlock, type NodeBlock } from '../../../../plugins/cman/qdisk/layout-status.js';
import { DEFAULT_RULES } from './simulated-cluster.js';

/** Node 2, and what nodes 1 and 3 write: looks are made by hand. */
class Table {
  readonly member: Member;
  private time = 0;

  constructor(rules = DEFAULT_RULES) {
    this.member = new Member(2, rules, silentLogger);
    this.member.rest();
  }

  look(others: Readonly<Record<number, Partial<NodeBlock>>>, own?: Partial<NodeBlock>): Turn {
    const time = ++this.time;
    const blocks = Array.from({ length: 16 }, (_, index) => idleBlock(index + 1, 0));
    const put = (node: number, block: Partial<NodeBlock>): void => {
      blocks[node - 1] = { ...idleBlock(node, time), writer: node, state: DiskState.RUNNING, ...block };
    };
    put(2, { time: time - 1, ...own });
    for (const [node, block] of Object.entries(others)) put(Number(node), block);
    const turn = this.member.cycle({ blocks, members: [1, 2, 3], score: { score: 1, max: 1 } });
    this.member.wrote({ ...idleBlock(2, time), writer: 2 });
    return turn;
  }

  /** As many looks as others need to be there. */
  settle(others: Readonly<Record<number, Partial<NodeBlock>>>): void {
    for (let look = 0; look < 4; look++) this.look(others);
  }

  /** The answer of node 3 to the last bid. */
  answer(message: Message): Partial<NodeBlock> {
    return { message, sequence: this.member.blockFields.sequence, about: 2 };
  }
}

describe('qdisk: one node at the disk', () => {
  it('bids when it is the lowest, and is master when all have agreed and time enough has passed', () => {
    const table = new Table();
    table.settle({ 3: {} });
    expect(table.member.blockFields).to.include({ message: Message.BID, sequence: 1 });
    for (let look = 0; look < 10; look++) table.look({ 3: {} });
    expect(table.member.state).to.equal(DiskState.RUNNING);
    // An answer to an earlier bid is none.
    table.look({ 3: { ...table.answer(Message.ACK), sequence: 0 } });
    expect(table.member.state).to.equal(DiskState.RUNNING);
    expect(table.look({ 3: table.answer(Message.ACK) }).vote).to.equal('keep');
    expect(table.member.state).to.equal(DiskState.MASTER);
    expect(table.look({ 3: {} }).vote).to.equal('yes');
  });

  it('takes its bid back when another refuses it, and when a lower node bids', () => {
    const table = new Table();
    table.settle({ 3: {} });
    table.look({ 3: table.answer(Message.NACK) });
    expect(table.member.blockFields.message).to.equal(Message.NONE);

    const other = new Table();
    other.settle({ 1: {}, 3: {} });
    expect(other.member.blockFields.message).to.equal(Message.BID);
    other.look({ 1: { message: Message.BID, sequence: 7 }, 3: {} });
    expect(other.member.blockFields).to.include({ message: Message.ACK, sequence: 7, about: 1 });
  });

  it('steps down for a lower master; for a higher one it waits, without the votes', () => {
    const table = new Table();
    table.settle({ 3: {} });
    for (let look = 0; look < 4; look++) table.look({ 3: table.answer(Message.ACK) });
    expect(table.look({ 3: { state: DiskState.MASTER } }).vote).to.equal('no');
    expect(table.look({ 3: {} }).vote).to.equal('yes');
    const first = { state: DiskState.MASTER, quorate: [1, 3] };
    table.look({ 1: {}, 3: {} });
    table.look({ 1: {}, 3: {} });
    table.look({ 1: {}, 3: {} });
    expect(table.look({ 1: first, 3: {} }).vote).to.equal('no');
    expect(table.member.state).to.equal(DiskState.RUNNING);
  });

  it('agrees to any bid while it hands over: older originals take it for one of them', () => {
    const table = new Table({ ...DEFAULT_RULES, masterWins: true });
    table.settle({ 3: {} });
    for (let look = 0; look < 4; look++) table.look({ 3: table.answer(Message.ACK) });
    table.member.leave();
    table.look({ 3: {} });
    expect(table.member.blockFields).to.include({ state: DiskState.EXITING, message: Message.NONE });
    table.look({ 3: { message: Message.BID, sequence: 7 } });
    expect(table.member.blockFields).to.include({
      state: DiskState.EXITING,
      message: Message.ACK,
      sequence: 7,
      about: 3,
    });
  });

  it('restarts at its eviction notice, but not at one from before its first write', () => {
    const notice = { writer: 1, state: DiskState.EVICTED };
    const table = new Table();
    expect(table.look({}, notice)).to.not.have.property('restart');
    expect(table.look({}, notice)).to.include({ vote: 'no', restart: 'node 1 has evicted this node' });
  });

  it('goes by nothing while somebody else writes to its place', () => {
    const table = new Table();
    table.settle({ 3: {} });
    expect(table.look({ 3: {} }, { writer: 3 }).problem).to.equal('node 3 writes to the slot of node 2');
    expect(table.look({ 3: {} }, { incarnation: 5n }).problem).to.contain('another node has the same id');
  });

  it('believes no node by a block that may be as old as the disk', () => {
    const table = new Table();
    const old = { time: 77, state: DiskState.MASTER };
    for (let look = 0; look < 10; look++) expect(table.look({ 1: old }).evict).to.deep.equal([]);
    expect(table.member.state).to.equal(DiskState.MASTER);
    expect(table.member.visible).to.deep.equal([2]);
  });
});
