import { SHARED_SERVICE_ID } from '../../base/service-table.js';
import { VOTER_RECORD } from '../../host/authority/authority.js';
import { engineModule } from '../../host/contract/engine-module.js';
import { definePlugin, type PluginContext } from '../../host/contract/plugin.js';
import { VOTER_STORE } from '../../host/contract/roles.js';
import { DurableEngine } from './durable-engine.js';

const SERVICE = { id: SHARED_SERVICE_ID, name: VOTER_RECORD };

class VoterRecord extends DurableEngine<object> {
  constructor(context: PluginContext) {
    super(context, SERVICE, {});
  }

  protected snapshot(): Uint8Array[] {
    return [];
  }

  protected stage(): object {
    return {};
  }

  protected load(): void {
    // A snapshot has no records.
  }

  protected ownersGone(): void {
    // It has no clients.
  }
}

/** A durable service without data. Its epochs record the voters for the authority of a node that has no coordination service. */
export const voterRecordPlugin = definePlugin({
  name: SERVICE.name,
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  module: engineModule({ provides: [VOTER_STORE], create: (context) => new VoterRecord(context) }),
});
