import { expect } from 'chai';
import { signalOf } from '../../../../core/cli/notify/dbus/target.js';
import type { ServiceEvent } from '../../../../core/cli/notify/events.js';
import { ServiceEvents } from '../../../../core/cli/notify/service-events.js';
import { oid } from '../../../../core/cli/notify/snmp/ber.js';
import { trapOf } from '../../../../core/cli/notify/snmp/trap.js';
import { bodyOf } from '../../../../core/cli/notify/webhook/event-body.js';
import type { PluginEventView } from '../../../../core/client/protocol/control.proto.js';

describe("notifications of a service's events", () => {
  const base = { nodeId: 3, subject: 'n3', text: '', endState: '', timeMs: 0 };
  const fenced = (timeMs: number): PluginEventView => ({ ...base, id: `${timeMs}`, state: `fenced ${timeMs}`, timeMs });
  const failing = { ...base, id: 'pdu', state: 'failing', endState: 'working' };

  it('reports an event once, a condition at both ends, and no history', () => {
    const states: string[] = [];
    const watch = new ServiceEvents(({ state }) => states.push(state), 100);
    // The empty list is that of a restarted daemon.
    for (const events of [
      [fenced(99), failing],
      [fenced(99), fenced(101), failing],
      [],
      [fenced(99), fenced(101), failing],
    ])
      watch.update([{ service: 'fence', notifications: { events } }]);
    expect(states).to.deep.equal(['failing', 'fenced 101', 'working', 'failing']);
  });

  it('reaches webhooks with the same id from all nodes, SNMP and D-Bus', () => {
    const from = (localId: number, sharedId = 'a'): ServiceEvent => ({
      kind: 'service',
      service: 'fence',
      state: 'fenced',
      nodeId: 3,
      name: 'n3',
      cause: 'method power',
      timeMs: localId,
      localId,
      localName: 'host',
      sharedId,
    });
    const body = bodyOf(from(1), 'shop', 0)!;
    expect(body).to.include({ kind: 'service', service: 'fence', state: 'fenced', nodeId: 3, name: 'n3' });
    expect(body.id)
      .to.equal(bodyOf(from(2), 'shop', 0)!.id)
      .and.not.equal(bodyOf(from(1, 'b'), 'shop', 0)!.id);
    const trap = trapOf(from(1), 'public', 1)!;
    expect(trap.includes(oid('1.3.6.1.4.1.35488.0.100')) && trap.includes('method power')).to.equal(true);
    expect(signalOf(from(1))).to.deep.equal(['ServiceEvent', ['host', 1, 'fence', 'n3', 3, 'fenced', 'method power']]);
  });
});
