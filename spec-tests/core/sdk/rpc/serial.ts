import { definePlugin } from 'chorale/sdk';
import { SessionEngine, type Part, type PartHost } from 'chorale/sdk/sessions';
import { Issued, Serial } from './serial.proto.js';

function serialPart(host: PartHost<Issued>): Part<Issued> {
  host.serveChange(Serial.Next, () => ({ number: ++host.state.number }));
  host.serveRead(Serial.Last, () => host.state);
  host.serveQuery(Serial.Peek, () => host.state);
  return {
    id: 1,
    stage: () => ({ number: 0 }),
    snapshot: (state) => [Issued.encode(state)],
    load: (stage, record) => void Object.assign(stage, Issued.decode(record)),
  };
}

/** Only the compiler runs this. */
export function mistakes(host: PartHost<Issued>): void {
  // @ts-expect-error The reply lacks a field.
  host.serveChange(Serial.Next, () => ({}));
  // @ts-expect-error The reply lacks a field.
  host.serveRead(Serial.Last, () => ({}));
  // @ts-expect-error The reply lacks a field.
  host.serveQuery(Serial.Peek, () => ({}));
  // @ts-expect-error A read is no change.
  host.serveChange(Serial.Last, () => host.state);
}

export default definePlugin({
  name: 'serial',
  version: '1.0.0',
  sdk: 1,
  service: Serial.service,
  create: (context) => new SessionEngine(context, Serial.service, [serialPart]),
});
