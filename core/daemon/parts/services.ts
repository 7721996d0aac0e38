import { CsErrorCode } from '../../base/errors.js';
import type { ClusterConfig } from '../config/model.js';
import { FlightData } from '../monitoring/overview/flight-data.js';
import { stateLines } from '../process/state-dump.js';
import { dependencies, type DaemonActions } from './dependencies.js';
import { networkPart } from './network.js';
import { definePart, type Part } from './part.js';
import { recorderPart } from './recorder.js';
import { reloadPart } from './reload.js';

export interface ActionsPart extends Part {
  readonly actions: DaemonActions;
}

/** Daemon actions that the built-in services trigger. A replay binds its own. */
export const actionsPart = definePart('actions', {
  uses: {
    options: dependencies.options,
    shutdown: dependencies.shutdown,
    network: networkPart,
    recorder: recorderPart,
    reloader: reloadPart,
  },
  create: (daemon, { options, shutdown, network, recorder, reloader }): ActionsPart => {
    const { log } = daemon;
    const { logging, recent } = options;
    const { out } = recorder;
    const lines = () => (daemon.config.logging.blackbox ? (recent?.after(0) ?? []) : []);
    const { system, localNode } = daemon.config;
    const flightData = new FlightData(system.standardDirs?.corosync ?? system.stateDir, localNode.nodeId, lines, log);
    return {
      actions: {
        shutdown: (exitCode, reason) => out(() => shutdown(exitCode, reason)),
        reload: (progress, next?: ClusterConfig) => void reloader.run(progress, next),
        readNext: reloader.readNext,
        keys: network.keys,
        reopenLogs: () => {
          void logging.reopen();
          return CsErrorCode.OK;
        },
        dumpState: () => {
          for (const line of stateLines(daemon.node.dump())) log.log('notice', line);
          // corosync-blackbox triggers this first, and reads the file immediately after triggering the flight data dump.
          void flightData.keep();
        },
        dumpFlightData: () => {
          const where = daemon.config.system.flightRecorder?.file ?? 'off: name a file in system.flight_recorder';
          log.log('notice', `flight data was requested; the flight recorder is ${where}`);
          void flightData.keep();
        },
        reform: () => out(() => daemon.node.reform()),
        retune: (config) => {
          daemon.config = config;
          for (const part of daemon.parts) part.retune?.(config);
        },
      },
    };
  },
});

/** Starts the node: parts before it in the list are ready when its services start. */
export const nodePart = definePart('node', { create: (daemon): Part => ({ start: () => daemon.node.start() }) });
