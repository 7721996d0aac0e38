import { CsErrorCode } from '../../base/errors.js';
import type { Machine } from '../../base/machine.js';
import type { ClusterConfig } from '../../config/model.js';
import type { Plugin } from '../../host/plugin.js';
import { FlightData } from '../../monitoring/overview/flight-data.js';
import type { ChoraleNode } from '../../node/node.js';
import { cmapPlugin } from '../../services/cmap/index.js';
import { DaemonKeys } from '../keys/daemon-keys.js';
import { StoredLinks, StoredMachine } from '../machine/machine-store.js';
import { NetworkView } from '../network-view.js';
import { stateLines } from '../process/state-dump.js';
import { dependencies } from './dependencies.js';
import type { Effects } from './dependencies.js';
import { networkPart } from './network.js';
import { definePart, definePurePart } from './part.js';
import type { Part } from './part.js';
import { recorderPart } from './recorder.js';
import { reloadPart } from './reload.js';

/** What the built-in services make the daemon do. A replay binds its own. */
export const effectsPart = definePart('effects', (daemon): Part & { readonly effects: Effects } => {
  const { log } = daemon;
  const { logging, recent } = daemon.get(dependencies.options);
  const { out } = daemon.get(recorderPart);
  const reloader = daemon.get(reloadPart);
  const lines = () => (daemon.config.logging.blackbox ? (recent?.after(0) ?? []) : []);
  const flightData = new FlightData(daemon.config.system.stateDir, lines, log);
  return {
    effects: {
      shutdown: (exitCode, reason) => out(() => daemon.get(dependencies.shutdown)(exitCode, reason)),
      reload: (progress, next?: ClusterConfig) => void reloader.run(progress, next),
      readNext: reloader.readNext,
      keys: daemon.get(networkPart).keys,
      reopenLogs: () => {
        void logging.reopen();
        return CsErrorCode.OK;
      },
      dumpState: () => {
        for (const line of stateLines(daemon.node.dump())) log.log('notice', line);
        // corosync-blackbox asks for this first, and reads the file as soon as it has asked for the flight data.
        flightData.keep();
      },
      dumpFlightData: () => {
        const where = daemon.config.system.flightRecorder?.file ?? 'off: name a file in system.flight_recorder';
        log.log('notice', `flight data was asked for; the flight recorder is ${where}`);
        flightData.keep();
      },
      reform: () => out(() => daemon.node.reform()),
      retune: (config) => {
        daemon.config = config;
        for (const part of daemon.parts) part.retune?.(config);
      },
    },
  };
});

/** The cmap service, with the keys and statistics that the daemon itself fills. */
export const cmapPart = definePurePart('cmap', (daemon) => {
  const { map, log } = daemon;
  const { effects } = daemon.get(effectsPart);
  const { clock } = daemon.get(recorderPart);
  let machine: Machine;
  let storedLinks: StoredLinks;
  const [config, links] = [() => daemon.config, () => storedLinks];
  const keys = new DaemonKeys({ clock, machine: () => machine, links, map, log, config, effects });
  const network = new NetworkView({
    config,
    links,
    isMember: (nodeId) => daemon.node.members.includes(nodeId),
    isInterfaceUp: () => daemon.node.interfaceUp,
  });
  /** @param isElsewhere the map shows another ring than this node's own */
  const service = (isElsewhere: boolean): Plugin =>
    cmapPlugin({
      map,
      statistics: keys.statistics,
      entries: daemon.config.entries,
      addressOf: (nodeId) => network.textOf(nodeId),
      isElsewhere,
      begin: (context) => {
        machine = new StoredMachine(context.store);
        storedLinks = new StoredLinks(context.store);
        keys.watchPauses(context.clock);
      },
      shutdown: (reason) => effects.shutdown(0, reason),
    });
  return { keys, network, service, attach: (node: ChoraleNode) => keys.attach(node) };
});

/** Starts the node: parts before it in the list are ready when its services start. */
export const nodePart = definePart('node', (daemon): Part => ({ start: () => daemon.node.start() }));
