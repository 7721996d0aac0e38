import type { Disk } from '../../base/disk.js';
import type { Logger } from '../../base/logger.js';
import { IDLE_DISK } from '../../base/service-disk.js';
import type { ClusterConfig } from '../config/model.js';
import { WriteBehindStore } from '../../host/write-behind-store.js';
import { tryLogFiles } from '../log/logging.js';
import { FileDisk } from '../../platform/file-disk.js';
import { isOneDirectory } from '../../platform/mounts.js';
import { nodeClock } from '../../platform/node-clock.js';
import { NodeEntropy } from '../../platform/node-entropy.js';
import { SharedDisk } from '../../platform/shared-disk.js';
import type { StateLock } from '../state/lock.js';
import { EventPorts } from '../capabilities/event-ports.js';
import { daemonCapabilities, replayedCapabilities } from '../capabilities/index.js';
import { localRecordDisks } from '../capabilities/record-disks.js';
import { localDisks, localSnapshotDisks } from '../capabilities/service-disks.js';
import { LocalMachine } from '../machine/local-machine.js';
import { LocalPower } from '../machine/local-power.js';
import { MachineStore } from '../machine/machine-store.js';
import { ProcessHelper } from '../process-helper/helper.js';
import { DISK, SNAPSHOT_DISK, provide } from '../../host/contract/capabilities.js';
import { tokens } from '../../host/contract/tokens.js';
import { dependencies } from './dependencies.js';
import { networkPart, peersPart } from './network.js';
import { definePart, definePurePart, type Part } from './part.js';
import { recorderPart } from './recorder.js';

/** The longest wait for pending disk writes when the daemon ends. */
const LAST_WRITES_MS = 1000;
/** The longest wait for the process helper, which needs about 0.2 s of CPU time to start. */
const HELPER_START_MS = 5000;

export const loggingPart = definePart('logging', {
  uses: { options: dependencies.options },
  create: (daemon, { options }): Part => {
    const { logging, recent } = options;
    const checkReload: Part['checkReload'] = (next) => tryLogFiles(next.logging, daemon.config.logging);
    return {
      status: { log: () => logging.counters },
      attach: (node) => recent?.follow(node),
      checkReload,
      prepareReload: checkReload,
      commitReload: (next) => logging.reconfigure(next.logging),
      abortReload: (_prepared, committed) => committed && logging.reconfigure(daemon.config.logging),
    };
  },
});

/** The state directory, and the machine's clock and entropy. */
export const machinePart = definePart('machine', {
  uses: { options: dependencies.options, network: networkPart },
  create: (daemon, { options, network }): Part => {
    const { file } = daemon.config;
    const { stateLock, disk = stateDisk(daemon.config, stateLock, daemon.log) } = options;
    const written = new WriteBehindStore(disk, nodeClock, daemon.log);
    const store = new MachineStore(written, new LocalMachine(), network.links, file);
    return {
      bindings: { store, clock: nodeClock, entropy: new NodeEntropy() },
      status: { storeFailure: () => written.failure },
      stop: () => written.flush(LAST_WRITES_MS).then(() => written.close()),
    };
  },
});

function stateDisk({ system, localNode: { nodeId } }: ClusterConfig, lock: StateLock | undefined, log: Logger): Disk {
  const { stateDir, standardDirs } = system;
  const own = new FileDisk(stateDir, { nodeId, holdLock: lock?.hold });
  if (standardDirs === undefined || isOneDirectory(stateDir, standardDirs.corosync)) return own;
  return new SharedDisk(own, new FileDisk(standardDirs.corosync, { nodeId }), log);
}

export interface PortsPart extends Part {
  readonly ports: EventPorts;
}

/** The entry points for events from processes, sockets and threads. */
export const portsPart = definePurePart('ports', {
  uses: { recorder: recorderPart },
  create: (_daemon, { recorder }): PortsPart => ({
    ports: new EventPorts((event, dispatch) => recorder.command('outside', event, dispatch)),
  }),
});

/** The process that starts programs for the daemon. */
export const helperPart = definePart('process helper', {
  uses: { options: dependencies.options, peers: peersPart },
  create: (_daemon, { options, peers }): Part & { readonly helper: ProcessHelper } => {
    const { socketPath } = options;
    return { helper: new ProcessHelper(socketPath, peers.bindings.leases) };
  },
});

/** The capabilities that plugins may require. */
export const capabilitiesPart = definePart('capabilities', {
  uses: { options: dependencies.options, helper: helperPart, ports: portsPart },
  create: async (daemon, { options, helper: { helper }, ports: { ports } }): Promise<Part> => {
    const { stateLock } = options;
    // A node that is given a disk, as for a check of the configuration, must leave the state directory alone.
    const usesStateDir = options.disk === undefined;
    const [{ stateDir }, { nodeId }] = [daemon.config.system, daemon.config.localNode];
    const disk = usesStateDir ? localDisks(stateDir, nodeId, ports, stateLock?.hold) : () => IDLE_DISK;
    const snapshotDisk = usesStateDir && localSnapshotDisks(stateDir, nodeId, ports, stateLock?.hold);
    const recordDisk = usesStateDir ? localRecordDisks(stateDir, nodeId, ports) : () => ({ submit: () => undefined });
    // Each change of a managed file with plugins runs the validator, and a fork would then delay the token.
    const { manageConfig } = daemon.config.system;
    if (usesStateDir && daemon.configured.some(({ request }) => manageConfig || request.plugin.urgentProcesses))
      await helper.start(HELPER_START_MS);
    return {
      capabilities: {
        ...daemonCapabilities(daemon.map, new LocalPower(daemon.log), ports, helper),
        ...provide(DISK, disk),
        ...(snapshotDisk && provide(SNAPSHOT_DISK, snapshotDisk)),
        ...provide(tokens.RecordDisk, recordDisk),
      },
    };
  },
  replay: {
    uses: { ports: portsPart },
    create: (daemon, { ports: { ports } }) => ({ capabilities: replayedCapabilities(daemon.map, ports) }),
  },
});
