import {
  CLUSTER_DOCUMENT_KEY,
  childrenOf,
  parseClusterDocument,
  type ClusterElement,
} from '../../../../../core/base/cluster-document.js';
import { ConfigError } from '../../../../../core/daemon/config/errors.js';
import { loadConfig } from '../../../../../core/daemon/config/load.js';
import type { ClusterConfig } from '../../../../../core/daemon/config/model.js';
import { checkConfiguration } from '../../../../../plugins/amf/configuration/index.js';
import { portableText } from '../../../../../plugins/amf/configuration/portable.js';
import { readConfiguration as readCman } from '../../../../../plugins/cman/model/configuration.js';
import { readSettings as readQuorumDisk } from '../../../../../plugins/cman/qdisk/settings.js';
import { configurationOf as readFencing } from '../../../../../plugins/fence/configuration/document.js';
import { MAPPINGS } from '../../../../../plugins/rgmanager/agents/mappings.js';
import { readConfiguration as readServices } from '../../../../../plugins/rgmanager/configuration/read.js';
import type { Resource } from '../../../../../plugins/rgmanager/configuration/types.js';
import { fakeHost } from '../host.js';

export interface Reading {
  /** The values that the engines work with. It has no copy of the file. Undefined if the file is refused. */
  readonly model?: unknown;
  /** The warnings and errors. */
  readonly messages: readonly string[];
  /** The cmap keys, from which other programs read their settings. */
  readonly entries?: ClusterConfig['entries'];
}

const HOST = fakeHost({
  local: ['10.0.0.1', '10.0.1.1', '10.0.0.7', '10.0.1.7'].map((address) => `${address}/255.255.255.0`),
  users: { a: 7 },
  groups: { a: 7 },
});
/** The engines of these sections read their keys from cmap. */
const READ_FROM_CMAP = /^(?:evt|ais|resources)\./;
/** The resource manager reads these parameters itself, and passes the others to a mapping. */
const OWN_PARAMETERS = ['monitor_link', 'no_unmount', 'allow_recover'];
/** Its loader and its engine read these attributes of `<rm>`. */
const OF_RM = ['agent_directory', 'ocf_root', 'fencing'];

/** Reads a corosync.conf or a cluster.conf as the daemon and its plugins do. */
export async function readNode(text: string): Promise<Reading> {
  try {
    const { config, warnings } = await loadConfig({ name: 'file', read: async () => Buffer.from(text) }, HOST);
    const { entries, ...own } = config;
    const plugins = readPlugins(config);
    const model = [own, entries.filter(({ path }) => READ_FROM_CMAP.test(path)), plugins.model];
    return { ...(plugins.model !== undefined && { model }), messages: [...warnings, ...plugins.messages], entries };
  } catch (error) {
    return { messages: error instanceof ConfigError ? error.message.split('\n') : [String(error)] };
  }
}

function readPlugins({ entries, totem, nodes }: ClusterConfig): Reading {
  const keys = new Map(entries.map(({ path, value }) => [path, value]));
  const document = keys.get(CLUSTER_DOCUMENT_KEY);
  if (typeof document !== 'string') return { model: [], messages: [] };
  const root = parseClusterDocument(document);
  const view = {
    get: (key: string) => keys.get(key),
    keys: (prefix = '') => [...keys.keys()].filter((key) => key.startsWith(prefix)),
  };
  const diskOf = (disk: ClusterElement): unknown =>
    readQuorumDisk(
      { quorumd: disk[1], heuristics: childrenOf([disk], 'heuristic').map(([, attributes]) => attributes) },
      { tokenMs: totem.tokenMs, nodeVotes: nodes.map(({ votes }) => votes) },
    );
  const { problems, ...fencing } = readFencing(root);
  const { errors, warnings, services, domains, isDisabled, statusPollMs, statusChildMax, attributes } = readServices({
    root,
  });
  const messages = [...problems, ...[...errors, ...warnings].map(({ text }) => text)];
  if (problems.length + errors.length > 0) return { messages };
  const manager = [
    OF_RM.map((name) => attributes[name]),
    isDisabled,
    statusPollMs,
    statusChildMax,
    domains,
    services.map((one) => ({ ...one, root: callsOf(one.root) })),
  ];
  // The digest covers the whole file, so every name would seem to have an effect.
  const cman = { ...readCman(view, totem.tokenMs), digest: '' };
  return {
    model: [cman, childrenOf([root], 'quorumd').map(diskOf), fencing, manager],
    messages,
  };
}

/** Replaces the parameters of each resource with those that its agent gets. */
function callsOf(resource: Resource): unknown {
  const { parameters, children, type } = resource;
  const call = { resource, action: 'status', depth: 20, timeoutMs: 0, references: 0, target: 'a' } as const;
  const calls = [
    type === 'script' ? parameters : MAPPINGS[type]?.translate(parameters, call),
    MAPPINGS[type]?.prepare?.(parameters, call),
    OWN_PARAMETERS.map((name) => parameters[name]),
  ];
  return { ...resource, parameters: calls, children: children.map(callsOf) };
}

export function readAmf(text: string): Reading {
  try {
    const messages: string[] = [];
    return { model: checkConfiguration(portableText(text), 'file', (warning) => messages.push(warning)), messages };
  } catch (error) {
    return { messages: [String(error)] };
  }
}
