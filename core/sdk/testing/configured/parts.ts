import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { messageOf } from '../../../base/errors.js';
import { type StoredStates, diskDirectoryOf, snapshotDirectoryOf } from '../../../base/service-disk.js';
import { runsClusterConf } from '../../../daemon/config/cluster-conf/in-use.js';
import type { Encryption } from '../../../daemon/config/encryption.js';
import type { ClusterConfig } from '../../../daemon/config/model.js';
import { discoversNodes } from '../../../daemon/config/nodes.js';
import type { Fault } from '../../../daemon/config/validation/faults.js';
import { quorumFaults } from '../../../daemon/config/validation/quorum-faults.js';
import type { Candidate } from '../../../daemon/config/validation/validator-process.js';
import { deploymentPart } from '../../../features/coordination/daemon/deployment/part.js';
import { serviceThreadsPart } from '../../../features/coordination/daemon/threads/part.js';
import { SERVICE_ENVIRONMENT, type ServiceEnvironment } from '../../../features/coordination/defined/environment.js';
import { internalCapabilities } from '../../../daemon/capabilities/index.js';
import { nodeOptionsOf, peersOf, ringParametersOf } from '../../../daemon/node-options.js';
import { exposurePart } from '../../../daemon/parts/exposure.js';
import { capabilitiesPart } from '../../../daemon/parts/machine.js';
import { networkPart, peersPart } from '../../../daemon/parts/network.js';
import { definePart, type Part, type PartDefinition, type PartFactory } from '../../../daemon/parts/part.js';
import { peerStatesPart } from '../../../daemon/parts/peer-states.js';
import { NO_RECORDER, recorderPart } from '../../../daemon/parts/recorder.js';
import { pluginsPart, reloadPart } from '../../../daemon/parts/reload.js';
import { actionsPart, nodePart, type ActionsPart } from '../../../daemon/parts/services.js';
import { storedStatesPart } from '../../../daemon/parts/stored-services.js';
import { Validation, validationPart } from '../../../daemon/parts/validation.js';
import { tuningLimitsOf } from '../../../daemon/tuning-limits.js';
import { distributionOf } from '../../../features/management/daemon/distribution.js';
import { managementOf } from '../../../features/management/daemon/management.js';
import { managementPart, MANAGEMENT_USES } from '../../../features/management/daemon/part.js';
import { DEFAULT_NETMTU } from '../../../daemon/node/node-options.js';
import { DEPLOYMENTS } from '../../../client/protocol/deployment.js';
import { ringNode } from '../../../roles/ring-node.js';
import { KeyIds, NO_KEY } from '../../../services/cfg/key-store.js';
import { LeaseTable } from '../../../totem/failure/lease-table.js';
import { SimProcessHelper } from '../machine/process-helper.js';
import { provide, PEER_STATES, STORED_STATES, createCapability } from '../../../host/contract/capabilities.js';
import { tokens } from '../../../host/contract/tokens.js';
import type { ConfigHost } from '../../../features/management/daemon/config-host.js';
import { configFilesOf } from './config-files.js';
import type { SimDaemon } from './daemon.js';

/** The time for a question to a node outside the ring. */
const QUERY_MS = 20;
/** About the capacity of the virtual transport's queue. */
const RECEIVE_BUFFER_BYTES = 8 * 1024 * 1024;

/** A replay omits or replaces these parts, but they do no I/O of their own. */
const UNCHANGED: readonly PartDefinition[] = [exposurePart, pluginsPart, reloadPart, nodePart];

/** The parts that use the host, with their counterparts on a simulated machine. */
function substitutesOf(daemon: SimDaemon): Map<PartDefinition, PartFactory> {
  const from = (create: (daemon: SimDaemon) => Part): PartFactory => ({ create: () => create(daemon) });
  return new Map<PartDefinition, PartFactory>([
    [networkPart, from(network)],
    [recorderPart, from(({ process }) => ({ ...NO_RECORDER, clock: process.clock }))],
    [peersPart, from(peers)],
    [actionsPart, actions],
    [managementPart, management(daemon)],
    [capabilitiesPart, from(capabilities)],
    [serviceThreadsPart, from(serviceEnvironment)],
    [deploymentPart, from(deployment)],
    [validationPart, { create: () => new FileValidation(daemon) }],
    [peerStatesPart, from(peerStates)],
    [storedStatesPart, from(storedStates)],
  ]);
}

/** The parts of a ring node. One that neither table names is built as for a replay, which omits it if it only does I/O. */
export function partsOf(daemon: SimDaemon): PartDefinition[] {
  const substitutes = substitutesOf(daemon);
  return ringNode.parts.flatMap((part) => {
    const factory = substitutes.get(part) ?? (UNCHANGED.includes(part) ? part : part.replay);
    return factory === undefined ? [] : definePart(part, factory);
  });
}

/** All machines have the same key file, so only the settings tell two keys apart. */
function keyIdOf({ keySource, cryptoCipher, cryptoHash }: Encryption): string | undefined {
  const text = JSON.stringify([cryptoCipher, cryptoHash, keySource && 'text' in keySource && keySource.text]);
  return keySource && createHash('sha256').update(text).digest('hex').slice(0, NO_KEY.length);
}

class SimulatedKeys extends KeyIds {
  override load(key: string | Encryption): void {
    super.load(typeof key === 'string' ? key : (keyIdOf(key) ?? NO_KEY));
  }
}

function network(daemon: SimDaemon) {
  const { config } = daemon;
  const options = nodeOptionsOf(config);
  return {
    keys: new SimulatedKeys(keyIdOf(config.totem)),
    readEncryption: async () => (await daemon.load()).config.totem,
    links: {
      statistics: (nodeId: number) => ({ isUp: daemon.node.members.includes(nodeId), pathMtu: DEFAULT_NETMTU }),
    },
    bindings: {
      options: {
        ...options,
        // The virtual network does not fragment frames, as knet does.
        netmtu: Math.min(options.netmtu!, DEFAULT_NETMTU),
        tuning: tuningLimitsOf(config, { receiveBuffer: RECEIVE_BUFFER_BYTES }),
        simulatedSteps: daemon.host.stepsPerTurn,
      },
    },
  };
}

function peers(daemon: SimDaemon): Part {
  // The virtual network has no multicast groups, so a node without a nodelist gets every machine as its peer.
  const discovers = discoversNodes(daemon.config);
  const reconfigure = (): void => {
    const { config, host } = daemon;
    daemon.node.reconfigure(discovers ? host.machines : peersOf(config), ringParametersOf(config.totem));
    host.nodelistChanged();
  };
  return { ...(discovers && { start: reconfigure }), commitReload: reconfigure, retune: reconfigure };
}

/** The daemon's own actions, except the two that would write into the real state directory. */
const actions: PartFactory = {
  ...actionsPart,
  create: (daemon, uses) => {
    const part = actionsPart.create(daemon, uses) as ActionsPart;
    part.actions.dumpState = part.actions.dumpFlightData = () => undefined;
    return part;
  },
};

function management(daemon: SimDaemon): PartFactory<Part, typeof MANAGEMENT_USES> {
  const { config, host, delay } = daemon;
  const partOf = config.system.manageConfig ? managementOf : runsClusterConf(config) && distributionOf;
  if (!partOf) return { create: () => ({}) };
  const configHost: ConfigHost = {
    files: configFilesOf(host.machine, delay),
    environment: () => host.environment,
    now: () => Math.round(daemon.process.clock.now()),
    delay,
    keyIdOf,
    writeOwner: async () => undefined,
  };
  return { uses: MANAGEMENT_USES, create: (_daemon, uses) => partOf(daemon, uses, configHost) };
}

function capabilities({ map, process, host: { machine } }: SimDaemon): Part {
  const helper = new SimProcessHelper(machine, process.clock, new LeaseTable(process.leases!.cells));
  return {
    capabilities: {
      ...internalCapabilities(map),
      ...process.capabilities,
      ...machine.capabilities(),
      ...provide(tokens.Processes, helper.capability),
    },
  };
}

/** Handlers run on the node's own thread. The test's settings replace those of the file with the same keys. */
function serviceEnvironment(daemon: SimDaemon): Part {
  const ofTest = daemon.host.capabilities();
  return {
    capabilities: {
      ...ofTest,
      ...provide(SERVICE_ENVIRONMENT, (user) => {
        const simulated = createCapability(ofTest, SERVICE_ENVIRONMENT, user)!;
        const settings: ServiceEnvironment['settings'] = () => {
          const [written, given] = [daemon.config.serviceSettings?.[user.service], simulated.settings()];
          return written && given ? { ...written, ...given } : (written ?? given);
        };
        return { ...simulated, settings };
      }),
    },
  };
}

function deployment(daemon: SimDaemon): Part {
  return {
    start: () => {
      const { config, node, host } = daemon;
      const isWanted = config.system.manageConfig || daemon.storedServices.includes(DEPLOYMENTS);
      if (isWanted && node.host.service(DEPLOYMENTS) === undefined)
        node.host.load([{ plugin: host.deployments.pluginOf(node.nodeId) }]);
    },
  };
}

/** Checks only the file. The rest of the validator examines the real host, and runs its agents. */
class FileValidation extends Validation {
  constructor(private readonly simulated: SimDaemon) {
    super(simulated);
  }

  override basicFaults(config: ClusterConfig): Fault[] {
    return quorumFaults(config);
  }

  override async allFaults({ config }: Candidate): Promise<Fault[]> {
    return quorumFaults(config);
  }

  override restartProblem(): Promise<string> {
    return this.simulated.load().then(() => '', messageOf);
  }
}

function peerStates(daemon: SimDaemon): Part {
  const { host, stateSources, process } = daemon;
  return {
    capabilities: provide(PEER_STATES, (user) => ({
      answerWith: (hasState) => {
        stateSources.set(user.service, hasState);
        user.onEnd(() => stateSources.delete(user.service));
      },
      ask: (nodeId, done) => {
        const answer = (): void => done(host.reach(nodeId)?.stateFor(daemon.node.nodeId, user.service) ?? 'down');
        process.clock.timer(() => user.run("another node's answer", answer)).start(QUERY_MS);
      },
    })),
  };
}

function storedStates(daemon: SimDaemon): Part {
  const { system, localNode } = daemon.config;
  const stateOf = (service: string, directoryOf: typeof diskDirectoryOf) => ({
    service,
    path: join(system.stateDir, directoryOf(service, localNode.nodeId)),
  });
  const list: StoredStates['list'] = () => [
    ...daemon.storedServices.map((service) => stateOf(service, diskDirectoryOf)),
    ...daemon.stoppedServices.map((service) => ({
      ...stateOf(service, snapshotDirectoryOf),
      isSnapshot: true as const,
    })),
  ];
  return { capabilities: provide(STORED_STATES, () => ({ list })) };
}
