/**
 * One Chorale node in its own process, loaded by its pload service. chorale-cluster.ts controls it over the IPC channel, and it exits
 * when the channel closes.
 */
import { SEVERITIES, silentLogger } from '../../core/base/logger.js';
import { nodeOptionsOf } from '../../core/daemon/node-options.js';
import { openNodeTransport } from '../../core/daemon/node-transport.js';
import { tuningLimitsOf } from '../../core/daemon/tuning-limits.js';
import { thisHost } from '../../core/daemon/config/host.js';
import { loadConfig } from '../../core/daemon/config/load.js';
import { FileDisk } from '../../core/platform/file-disk.js';
import { nodeClock } from '../../core/platform/node-clock.js';
import { NodeEntropy } from '../../core/platform/node-entropy.js';
import { ChoraleNode } from '../../core/daemon/node/node.js';
import { WriteBehindStore } from '../../core/host/write-behind-store.js';
import { tuningPlugin } from '../../core/services/tuning/index.js';
import { loadPlugin, type LoadGenerator, type LoadReading } from '../../spec-tests/support/load-generator.js';

export interface NodeSettings {
  readonly configuration: string;
  /** Selects one of the configured nodes. */
  readonly address: string;
  readonly stateDirectory: string;
  readonly segmentation: boolean;
}

export type NodeCommand = { readonly load: { size: number } } | { readonly stop: true } | { readonly report: true };

/** The node's current counters. */
export interface NodeReport {
  readonly nodeId: number;
  readonly load: LoadReading;
  /** Messages that this node has submitted to the ring. Every node must deliver them all. */
  readonly sent: number;
  /** Messages of its own that wait to be sent. */
  readonly remaining: number;
  /** By `performance.now` of that process. */
  readonly at: number;
  readonly tokens: number;
  readonly retransmitted: number;
  readonly memberships: number;
}

export type NodeMessage = { readonly synchronized: readonly number[] } | { readonly report: NodeReport };

const WARNING = SEVERITIES.indexOf('warning');
const settings = JSON.parse(process.argv[2]!) as NodeSettings;
const tell = (message: NodeMessage): void => void process.send!(message);

let pload: LoadGenerator | undefined;
const loadService = { plugin: loadPlugin((engine) => (pload = engine)) };

// On loopback every node's address is local, so each node must be shown only its own.
const environment = {
  ...thisHost(),
  localAddresses: () => [{ address: settings.address, family: 4 as const }],
};
const { config } = await loadConfig(settings.configuration, environment);
const { segmentation } = settings;
const { transport } = await openNodeTransport(config, { segmentation }, () => silentLogger);
const node: ChoraleNode = new ChoraleNode({
  transport,
  clock: nodeClock,
  entropy: new NodeEntropy(),
  store: new WriteBehindStore(new FileDisk(settings.stateDirectory), nodeClock, silentLogger),
  loggerOf: (subsystem) => ({
    enabled: (severity) => SEVERITIES.indexOf(severity) <= WARNING,
    log: (severity, text) => {
      if (SEVERITIES.indexOf(severity) <= WARNING) console.error(`node ${node.nodeId} ${subsystem}: ${text}`);
    },
  }),
  options: { ...nodeOptionsOf(config), tuning: tuningLimitsOf(config, transport) },
  plugins: [loadService, { plugin: tuningPlugin(() => node) }],
});
node.onSynchronized(() => tell({ synchronized: node.members }));
node.start();

function report(): NodeReport {
  const { ring } = node.ringCounters;
  return {
    nodeId: node.nodeId,
    load: pload!.reading,
    sent: pload!.sent,
    remaining: pload!.remaining,
    at: performance.now(),
    tokens: ring.tokensReceived,
    retransmitted: ring.retransmitted,
    memberships: ring.operationalEntered,
  };
}

process.on('message', (command: NodeCommand) => {
  if ('load' in command) pload!.startLoad(Number.MAX_SAFE_INTEGER, command.load.size);
  else if ('stop' in command) pload!.stopLoad();
  else tell({ report: report() });
});
process.on('disconnect', () => process.exit());
