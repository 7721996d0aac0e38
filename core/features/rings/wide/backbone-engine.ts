import { Guarantee, type Configuration, type MessageReceiver } from '../../../base/ring.js';
import { SERVICE_IDS } from '../../../base/service-table.js';
import { engineModule } from '../../../host/contract/engine-module.js';
import { Outbox } from '../../../host/contract/outbox.js';
import { definePlugin, type Plugin } from '../../../host/contract/plugin.js';
import type { ServiceEngine } from '../../../host/contract/service-engine.js';
import type { ServiceRing } from '../../../host/contract/service-ring.js';
import { bodyOf } from '../../../client/protocol/packet.js';
import type { BackboneEvent } from './links.js';

/** The only service of a backbone node. It passes the backbone's order to the wide service of the same daemon. */
export class BackboneEngine implements ServiceEngine {
  readonly name = 'backbone';
  readonly id = SERVICE_IDS.wideGroups;
  readonly priority = 1;
  readonly version = 1;
  readonly messages: readonly MessageReceiver[];
  private readonly outbox: Outbox;

  constructor(
    ring: ServiceRing,
    private readonly listener: (event: BackboneEvent) => void,
  ) {
    this.outbox = new Outbox(ring, true);
    this.messages = [(message, sender) => listener({ kind: 'message', sender, bytes: bodyOf(message) })];
  }

  /** Never refuses: the wide service limits what it has in flight. */
  send(parts: readonly Uint8Array[], isSafe: boolean): void {
    this.outbox.sendParts(0, parts, isSafe ? Guarantee.SAFE : Guarantee.AGREED);
  }

  configurationChanged({ kind, ringId, members, hasGap = false }: Configuration): void {
    this.listener(kind === 'regular' ? { kind, ringId, members } : { kind, members, hasGap });
  }

  stop(): void {
    this.outbox.close();
  }
}

/** `created` gets the engine, for `RingLinks.send`. */
export function backbonePlugin(
  listener: (event: BackboneEvent) => void,
  created: (engine: BackboneEngine) => void,
): Plugin {
  return definePlugin({
    name: 'backbone',
    version: '1.0.0',
    sdk: 1,
    service: { id: SERVICE_IDS.wideGroups, name: 'backbone' },
    ringExtensions: ['safeDelivery'],
    module: engineModule({
      create: ({ ring }) => {
        const engine = new BackboneEngine(ring, listener);
        created(engine);
        return engine;
      },
    }),
  });
}
