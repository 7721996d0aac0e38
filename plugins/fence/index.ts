/**
 * Fencing, which cuts a failed node off before its work moves. `openFence` reports its state and events, and fences on
 * request. The default export is the plugin that the daemons load.
 *
 * @packageDocumentation
 */
import { definePlugin, engineModule, moduleFile, optional, tokens } from 'chorale/sdk/engine';
import {
  ADMINISTERED,
  LEASE_GUARD,
  PROCESS_GROUPS,
  QUORUM,
  QUORUM_PROVIDER,
  REJOIN_GUARD,
  UNLOAD_GUARD,
} from 'chorale/sdk/internal';
import { sourceOf } from './configuration/source.js';
import { FenceEngine } from './engine.js';
import { losses } from './losses.js';
import { monitoring } from './monitoring.js';
import { SERVICE } from './protocol.js';
import { refuseBesideFenced } from './node/other-fencers.js';

export * from './client.js';

const NO_PROVIDER =
  'without a quorum provider, a node that is alone would switch all others off: add "quorum { provider: corosync_votequorum }"';

/** Fencing (STONITH): `service { name: chorale/fence }`. */
export default definePlugin({
  name: 'fence',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  ringExtensions: ['contact'],
  urgentProcesses: true,
  module: engineModule({
    uses: {
      configuration: tokens.Configuration,
      files: tokens.Files,
      machineState: tokens.MachineState,
      power: tokens.Power,
      processes: tokens.Processes,
      sockets: tokens.Sockets,
      quorumService: optional(QUORUM),
      quorumProvider: optional(QUORUM_PROVIDER),
      processGroups: optional(PROCESS_GROUPS),
    },
    provides: [tokens.Fencing, ADMINISTERED, UNLOAD_GUARD, REJOIN_GUARD, LEASE_GUARD],
    create: (context, uses) => {
      if (uses.quorumService()?.hasProvider === false) throw new Error(NO_PROVIDER);
      refuseBesideFenced(context.settings, uses);
      return new FenceEngine(context, sourceOf(uses.configuration), uses);
    },
  }),
  hostCheck: moduleFile('./cli/host-check.js', import.meta.url),
  commands: { fence: moduleFile('./cli/index.js', import.meta.url) },
  losses,
  monitoring,
});
