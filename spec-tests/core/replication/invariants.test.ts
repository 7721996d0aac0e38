import { expect } from 'chai';
import { silentLogger } from '../../../core/base/logger.js';
import { InvariantViolation, invariant } from '../../../core/base/invariant.js';
import { Guarantee } from '../../../core/base/ring.js';
import type { PluginContext } from '../../../core/host/contract/plugin.js';
import type { ServiceRing } from '../../../core/host/contract/service-ring.js';
import { turnsOf } from '../../../core/host/turns/scheduler.js';
import { CatchUp } from '../../../core/replication/catch-up.js';
import { Expiries } from '../../../core/replication/expiries.js';
import { LocalClients } from '../../../core/replication/local-clients.js';
import { Chunk, Hello } from '../../../core/replication/messages.proto.js';
import type { EnginePort } from '../../../core/replication/mode.js';
import { StateTransfer } from '../../../core/replication/state-transfer.js';
import { ManualClock } from '../host/sync/nodes.js';

const RING = { representative: 1, seq: 4 };
const EMPTY = new Uint8Array(0);

/** The transfer of node 1, which has no state and has received the hello of node 2, which has. */
function receiver(load: () => void = () => undefined): StateTransfer<object> {
  const context = {
    nodeId: 1,
    log: silentLogger,
    machine: { epochNs: () => 1_000_000n },
    ring: { multicast: () => true },
  };
  const engine: Partial<EnginePort<object>> = {
    run: 1,
    generation: 0,
    clients: new LocalClients(1, 1),
    announcement: () => EMPTY,
    stage: () => ({}),
    load,
  };
  const expiries = new Expiries({ clock: new ManualClock(), rank: () => 0, announce: () => undefined });
  const copies = { divergence: undefined, hello: { settled: [] }, transferBegins: () => '' };
  const source = { sequence: 0, isUntouched: true, resends: false, mayCatchUp: false, expiries, copies };
  const transfer = new StateTransfer(context as unknown as PluginContext, engine as EnginePort<object>, source);
  transfer.begin([1], [1, 2], RING);
  transfer.current!.onHello({ ...Hello.decode(EMPTY), ...RING, lineage: 'a' }, 2);
  return transfer;
}

const WHOLE_STATE = { ...Chunk.decode(EMPTY), ...RING, records: [Uint8Array.of(1)], last: true };

describe('replication: a node with corrupt state stops', () => {
  it('before it activates a state that no member of its lineage sent', () => {
    const transfer = receiver();
    transfer.current!.onChunk(WHOLE_STATE, 1, 2);
    transfer.current!.hellos.byNode.get(2)!.lineage = 'b';
    expect(() => transfer.activate()).to.throw(InvariantViolation, 'a state comes from a member of its lineage');
  });

  it('when an invariant is violated while a record is loaded, but not for any other error', () => {
    const violating = receiver(() => invariant(false, 'the state is intact'));
    expect(() => violating.current!.onChunk(WHOLE_STATE, 1, 2)).to.throw(InvariantViolation, 'the state is intact');
    const failing = receiver(() => {
      throw new RangeError('too short');
    });
    expect(() => failing.current!.onChunk(WHOLE_STATE, 1, 2)).to.throw(
      'node 2 sent state that cannot be loaded: too short',
    );
  });

  it('when a skipped message would never be retransmitted', () => {
    const ring: Partial<ServiceRing> = { multicast: () => true, whenRoom: () => undefined };
    const catchUp = new CatchUp(ring as ServiceRing, turnsOf({ clock: new ManualClock() }), () => undefined);
    catchUp.begin();
    catchUp.skip(0, EMPTY, Guarantee.AGREED);
    catchUp.frozen = false;
    expect(() => catchUp.begin()).to.throw(InvariantViolation, 'skipped messages wait only during a freeze');
  });

  it('when a deadline would never expire', () => {
    const clock = new ManualClock();
    const expiries = new Expiries({ clock, rank: () => 0, announce: () => undefined });
    expiries.start('a', 10, 1);
    expiries['heap'].pop();
    expect(() => clock.advance(10)).to.throw(InvariantViolation, 'every deadline is in the heap');
  });

  it('but not after an announcement has thrown', () => {
    const clock = new ManualClock();
    const announce = (): void => {
      throw new RangeError('the key is too long');
    };
    const expiries = new Expiries({ clock, rank: () => 0, announce });
    for (const key of ['a', 'b']) expiries.start(key, 10, 1);
    expect(() => clock.advance(10)).to.throw(RangeError);
    expiries.stop('a');
    expect(() => expiries.merge([undefined])).not.to.throw();
  });
});
