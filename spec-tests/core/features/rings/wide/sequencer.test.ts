import { expect } from 'chai';
import { Admission, Claim, Update, type LastBatch } from '../../../../../core/features/rings/wide/messages.proto.js';
import { Sequencer } from '../../../../../core/features/rings/wide/sequencer.js';
import { Kind } from '../../../../../core/features/rings/wide/wire.js';
import { Random } from '../../../../../core/sdk/testing/random.js';

/** Ring `a` has the node ids below 10. */
const ringOf = (nodeId: number): string => (nodeId < 10 ? 'a' : 'b');

describe('the merge of the states of gateways', () => {
  let gateways: Map<number, Sequencer>;
  let seq: number;

  /** Installs a backbone ring. `claims` has the members that each of its gateways claims. */
  function install(claims: Readonly<Record<number, readonly number[]>>, delivered: LastBatch[] = []): void {
    const members = Object.keys(claims).map(Number);
    const backbone = { ringId: { representative: members[0]!, seq: (seq += 4) }, members };
    const states = members.map((member) => {
      const nodes = claims[member]!.map((nodeId) => ({ nodeId, run: 1 }));
      const claim = { ...Claim.decode(new Uint8Array(0)), ring: ringOf(member), nodes };
      return gateways.get(member)!.begin(backbone, claim, delivered, false);
    });
    for (const member of members)
      states.forEach((state, at) => gateways.get(member)!.receive(Kind.STATE, state, members[at]!, false));
  }

  function record(gateway: number, nodeId: number) {
    return gateways.get(gateway)!.state.nodes.get(nodeId)!;
  }

  beforeEach(() => {
    seq = 0;
    const listener = { merged: () => undefined, admitted: () => undefined };
    gateways = new Map(
      [1, 2, 11].map((nodeId) => [nodeId, new Sequencer(nodeId, ringOf(nodeId), new Random(nodeId), listener)]),
    );
    install({ 1: [1, 2, 3], 2: [1, 2, 3], 11: [11] });
    const fresh = { run: 1, taken: 0, isPresent: true, isQuorate: true, processes: [] };
    const nodes = [1, 2, 3, 11].map((nodeId) => ({ ...fresh, nodeId, ring: ringOf(nodeId) }));
    const admission = Admission.encode({ position: new Uint8Array(0), nodes });
    for (const gateway of gateways.values()) gateway.receive(Kind.ADMIT, admission, 1, false);
  });

  it('ignores the old state of a paused gateway, which has seen nobody leave', () => {
    install({ 2: [2, 3], 11: [11] });
    for (const gateway of [2, 11]) for (const nodeId of [3, 11]) record(gateway, nodeId).taken = 7;
    install({ 1: [1, 2, 3], 2: [2, 3], 11: [11] });
    for (const gateway of gateways.keys())
      expect([3, 11].map((nodeId) => record(gateway, nodeId).taken)).to.deep.equal([7, 7]);
  });

  it('takes from a paused ring only the records of its own nodes, even if it is the larger side', () => {
    install({ 11: [11] });
    record(11, 11).taken = 7;
    install({ 1: [1, 2, 3], 2: [1, 2, 3], 11: [11] });
    expect([record(1, 11).taken, record(11, 3).isPresent]).to.deep.equal([7, true]);
  });

  it('ends the log of a ring whose batch another has delivered, if no gateway has that batch', () => {
    const { head } = gateways.get(2)!.log;
    install({ 2: [2, 3], 11: [11] }, [{ nodeId: 3, run: 1, taken: 1 }]);
    expect([2, 11].map((gateway) => gateways.get(gateway)!.log.find(head) !== undefined)).to.deep.equal([false, true]);
  });

  /** Merges all gateways. Returns for each the nodes whose records its log replaces, or that the log has ended. */
  function merge(ofRingA = [1, 2, 3]): string[] {
    const before = [...gateways.values()].map((gateway) => [gateway, gateway.log.head] as const);
    install({ 1: ofRingA, 2: ofRingA, 11: [11] });
    return before.map(([{ log }, head]) => {
      const next = log.find(head);
      if (next === undefined) return 'ended';
      return Update.decode(log.chunks.at(next).bytes)
        .nodes.map(({ nodeId }) => nodeId)
        .join(' ');
    });
  }

  for (const wasLeaveLogged of [false, true])
    it(`parts a ring that has missed batches from the others, which saw it ${wasLeaveLogged ? 'leave' : 'stay'}`, () => {
      if (wasLeaveLogged) install({ 1: [1, 2, 3], 2: [1, 2, 3] });
      for (const gateway of [1, 2]) record(gateway, 3).taken = 7;
      expect(merge()).to.deep.equal(['11', '11', '1 2 3']);
    });

  it('parts a ring that has missed the last batch of a node that has left', () => {
    for (const gateway of [1, 2]) Object.assign(record(gateway, 3), { taken: 1, isPresent: false });
    expect(merge([1, 2])).to.deep.equal(['11 3', '11 3', '1 2 3']);
  });

  it('parts nobody if one side has only logged a leave sooner', () => {
    for (const gateway of [1, 2]) record(gateway, 3).isPresent = false;
    expect(merge([1, 2])).to.deep.equal(['', '', '3']);
  });

  it('keeps the batches of the smaller side', () => {
    record(11, 11).taken = 1;
    expect([...merge(), record(1, 11).taken]).to.deep.equal(['11', '11', '1 2 3', 1]);
  });

  it('ends the log of a ring that would forward a batch again', () => {
    record(11, 3).taken = 1;
    expect(merge()).to.deep.equal(['ended', 'ended', '1 2 3']);
  });

  for (const haveOthersMerged of [false, true])
    it(`${haveOthersMerged ? 'ends' : 'keeps'} a log after a partly installed ring, if the lost gateways have ${haveOthersMerged ? 'gone on' : 'waited'}`, () => {
      gateways.set(3, new Sequencer(3, 'a', new Random(3), { merged() {}, admitted() {} }));
      const claims = { 1: [1, 2, 3], 2: [1, 2, 3], 3: [1, 2, 3], 11: [11] };
      install(claims);
      const gateway = gateways.get(1)!;
      const { head } = gateway.log;
      const members = [1, 2, 3, 11];
      gateway.transitional(members);
      gateway.begin({ ringId: { representative: 1, seq: (seq += 4) }, members }, gateway.claims.get(1)!, [], false);
      gateway.transitional([1, 3]);
      if (haveOthersMerged) install({ 2: [1, 2, 3], 11: [11] });
      install(claims);
      expect(gateway.log.find(head) === undefined).to.equal(haveOthersMerged);
    });

  it('ignores what a gateway has ordered while it was cut off', () => {
    install({ 2: [1, 2, 3], 11: [11] });
    install({ 1: [1, 2, 3] });
    record(1, 3).taken = 7;
    install({ 1: [1, 2, 3], 2: [1, 2, 3], 11: [11] });
    expect(record(1, 3).taken).to.equal(0);
  });
});
