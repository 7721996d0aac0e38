import { AgentRunner, OCF_ROOT, parseResourceAgent, type ResourceAgent } from 'chorale/sdk/agents';
import { childrenOf, type Clock, type ClusterElement, type Files, type Processes } from 'chorale/sdk/engine';
import { Slots } from '../node/slots.js';
import { builtInTypes } from './built-in-types.js';
import { quoted, suggestion } from './findings.js';
import { SECTIONS, readConfiguration } from './read.js';
import { ocfType, rgmanagerType, typeKeyOf, type ResourceType, type ResourceTypes } from './resource-type.js';
import { mayRun, type Source } from './source.js';
import type { Agent, Resource, RmConfiguration } from './types.js';

const AGENT_DIRECTORY = '/usr/share/cluster';
const METADATA_TIMEOUT_MS = 30_000;
const MAX_QUERIES = 4;

export interface Host {
  readonly processes: Processes;
  readonly files: Pick<Files, 'list'>;
  readonly clock: Clock;
}

/** An agent that must be asked for its metadata. */
interface Query {
  readonly agent: Extract<ResourceAgent, { kind: 'ocf' }>;
  readonly typeOf: (metadata: string) => ResourceType;
}

/** Reads a configuration with the agents of this node. It asks only those that the configuration names. `done` may be called at once. */
export function loadConfiguration(source: Source, host: Host, done: (configuration: RmConfiguration) => void): void {
  const rm = childrenOf([source.root], 'rm');
  const directories = new Directories(host.files, rm[0]?.[1] ?? {});
  const types = new Map<string, ResourceType | string>(builtInTypes(directories.ocfRoot));
  const queries = new Map<string, Query>();
  const elements = rm.flatMap(resourcesIn);
  for (const [key, [name]] of new Map(elements.map((element) => [typeKeyOf(element), element]))) {
    const query = name === 'ocf' ? directories.ocfAgent(key) : directories.rgmanagerAgent(key);
    if (typeof query === 'object') queries.set(key, query);
    else if (query !== undefined) types.set(key, query);
    else if (!types.has(key)) types.set(key, directories.whyUnknown(key));
  }
  let open = queries.size;
  if (open === 0) return done(readOnNode(source, types, elements));
  const runner = new AgentRunner(host.processes, host.clock);
  const slots = new Slots(MAX_QUERIES);
  for (const [key, { agent, typeOf }] of queries)
    slots.enter(() =>
      runner.run({ agent, instance: 'meta-data', action: 'meta-data', timeoutMs: METADATA_TIMEOUT_MS }, (result) => {
        try {
          types.set(key, typeOf(result.output));
        } catch (error) {
          const cause = result.code === 0 ? (error as Error).message : result.text;
          types.set(key, `the agent ${agent.path} gives no metadata (${cause}): repair or remove it`);
        }
        slots.leave();
        if (--open === 0) done(readOnNode(source, types, elements));
      }),
    );
}

/** A missing agent is no error if only services that this node may not run have it. The nodes of their domain check it. */
function readOnNode(source: Source, types: ResourceTypes, elements: readonly ClusterElement[]): RmConfiguration {
  const missing = [...types].filter(([, type]) => typeof type === 'string');
  if (missing.length === 0) return readConfiguration(source, types);
  const attributes = new Map(missing.map(([key]) => [key, new Set(['name'])]));
  for (const element of elements)
    for (const name of Object.keys(element[1])) attributes.get(typeKeyOf(element))?.add(name);
  const standIns = [...attributes].map(([key, names]): [string, ResourceType] => {
    const parameters = [...names].map((name) => ({ name, primary: name === 'name' }));
    return [key, { agent: { kind: 'none' }, parameters, actions: [] }];
  });
  const [needed, elsewhere] = [new Set<Agent>(), new Set<Agent>()];
  const collect = (into: Set<Agent>, { agent, children }: Resource): void => {
    into.add(agent);
    for (const child of children) collect(into, child);
  };
  for (const service of readConfiguration(source, new Map([...types, ...standIns])).services) {
    // Every node must know whether the service can migrate.
    needed.add(service.root.agent);
    collect(mayRun(source, service) ? needed : elsewhere, service.root);
  }
  const excused = standIns.filter(([, { agent }]) => elsewhere.has(agent) && !needed.has(agent));
  return readConfiguration(source, new Map([...types, ...excused]));
}

/** The elements that define resources or their defaults. */
function resourcesIn([name, , children]: ClusterElement): ClusterElement[] {
  if (name === 'failoverdomains' || name === 'events') return [];
  return children.flatMap((child) => {
    const defines =
      child[0] !== 'action' && child[1]['ref'] === undefined && !(name === 'rm' && SECTIONS.includes(child[0]));
    return [...(defines ? [child] : []), ...resourcesIn(child)];
  });
}

/** Finds the agents on this node. */
class Directories {
  readonly ocfRoot: string;
  private readonly own: string;
  private readonly listings = new Map<string, readonly string[]>();

  constructor(
    private readonly files: Host['files'],
    attributes: ClusterElement[1],
  ) {
    this.ocfRoot = attributes['ocf_root']?.trim() || OCF_ROOT;
    this.own = attributes['agent_directory']?.trim() || AGENT_DIRECTORY;
  }

  /** A string says why there is none. */
  ocfAgent(name: string): Query | string {
    const agent = /^ocf(:\w[\w.+-]*){2}$/.test(name) ? parseResourceAgent(name, this.ocfRoot) : undefined;
    if (agent?.kind !== 'ocf')
      return `agent is ${quoted(name)}: write agent="ocf:PROVIDER:TYPE", such as ocf:heartbeat:nginx`;
    const [, provider, type] = name.split(':');
    const installed = this.list(`${this.ocfRoot}/resource.d/${provider}`);
    if (installed.includes(type!)) return { agent, typeOf: (metadata) => ocfType(agent, metadata) };
    return `the agent ${agent.path} is not installed${suggestion(type!, installed) || ': install it on every node'}`;
  }

  rgmanagerAgent(type: string): Query | undefined {
    // Fence agents put programs there that reboot the node.
    if (type.startsWith('fence_') || type === 'systemd') return undefined;
    const file = [`${type}.sh`, type].find((name) => this.list(this.own).includes(name));
    if (file === undefined) return undefined;
    const path = `${this.own}/${file}`;
    return { agent: { kind: 'ocf', path, root: this.own }, typeOf: (metadata) => rgmanagerType(path, metadata) };
  }

  whyUnknown(type: string): string {
    const misspelled = suggestion(type, [...builtInTypes().keys(), ...SECTIONS, 'action', 'ocf']);
    const similar = this.list(`${this.ocfRoot}/resource.d/heartbeat`).find(
      (one) => one.toLowerCase() === type.toLowerCase(),
    );
    const other =
      similar === undefined
        ? '<ocf> or <systemd>'
        : `<ocf agent="ocf:heartbeat:${similar}"> with that agent's parameters`;
    return `this type needs the agent ${this.own}/${type}.sh${misspelled || `: install it on every node, or use ${other}`}`;
  }

  private list(directory: string): readonly string[] {
    if (!this.listings.has(directory)) this.listings.set(directory, this.files.list?.(directory) ?? []);
    return this.listings.get(directory)!;
  }
}
