import { AgentRunner, OcfCode, type ResourceAction } from 'chorale/sdk/agents';
import { deadLinkOf, readLinks } from 'chorale/sdk/internal';
import type { Logger, Store } from 'chorale/sdk/engine';
import { monitoredAddressOf } from '../configuration/addresses.js';
import { flagOf } from '../configuration/findings.js';
import type { Host } from '../configuration/load.js';
import { outlastsStop } from '../configuration/resource-type.js';
import type { AgentCall, AgentResult, ResourceAgents } from '../node/types.js';
import { MAPPINGS, mappedPath } from './mappings.js';
import { prepare } from './queries.js';
import { instanceOf } from './servers.js';

/** An OCF agent needs a time limit, even where the configuration has none. */
const ADVISED_TIMEOUT_MS = 60_000;
/** Any interval tells an OCF agent that a check is not a probe. */
const ADVISED_INTERVAL_MS = 10_000;
const IMPOSSIBLE_FILE = '/dev/null/none';
const OCF_ACTIONS: Readonly<Record<string, string>> = { status: 'monitor', migrate: 'migrate_to' };

type Command = Pick<
  ResourceAction,
  'agent' | 'dialect' | 'action' | 'parameters' | 'environment' | 'arguments' | 'depth'
>;

/** A stop ends the processes of this name, so no two resources may share it. */
export function processNameOf({ id }: AgentCall['resource']): string {
  return id.replace(/[%/]/g, encodeURIComponent);
}

/** Runs the agents that are installed on this node. */
export class InstalledAgents implements ResourceAgents {
  private readonly runner: AgentRunner;

  /** `isWatched`: a lost carrier moves the service of this address. Otherwise it fails the address's check. */
  constructor(
    private readonly host: Host & { readonly log: Logger; readonly store?: Store },
    private readonly isWatched: (id: string) => boolean = () => false,
  ) {
    this.runner = new AgentRunner(host.processes, host.clock, host.store);
  }

  run(call: AgentCall, done: (result: AgentResult) => void): () => void {
    const { id, agent, type, parameters } = call.resource;
    if (agent.kind === 'mapped' && call.action === 'recover' && flagOf(parameters['allow_recover']) === false)
      return this.answer({ code: OcfCode.Error, text: 'allow_recover is off' }, done);
    const preparation = agent.kind === 'mapped' ? MAPPINGS[type]?.prepare?.(parameters, call) : undefined;
    if (preparation === undefined) return this.runAgent(call, done);
    let isKilled = false;
    let { kill } = prepare(this.host.processes, preparation, ({ isOk, values, message }) => {
      if (isKilled) return done({ code: undefined, text: `${call.action} was killed` });
      if (!isOk) return done({ code: OcfCode.Error, text: message || `${call.action} could not be prepared` });
      if (message !== '') this.host.log.log('warning', `[${id}] ${message}`);
      kill = this.runAgent({ ...call, resource: { ...call.resource, parameters: { ...parameters, ...values } } }, done);
    });
    return () => {
      isKilled = true;
      kill();
    };
  }

  private answer(result: AgentResult, done: (result: AgentResult) => void): () => void {
    this.host.clock.timer(() => done(result)).start(0);
    return () => undefined;
  }

  private runAgent(call: AgentCall, done: (result: AgentResult) => void): () => void {
    const { resource, action, isProbe } = call;
    const command = this.commandOf(call);
    if (command === undefined) return this.answer({ code: OcfCode.Success, text: 'succeeded' }, done);
    const severity = action === 'status' ? 'debug' : 'info';
    let isKilled = false;
    const options = {
      instance: processNameOf(resource),
      confirmStop: isConfirmed(call),
      keepsProcesses: resource.keepsProcesses === true,
      timeoutMs: call.timeoutMs || ADVISED_TIMEOUT_MS,
      enforceTimeout: false,
      outlives: true,
      ...(action === 'status' && isProbe !== true && { intervalMs: ADVISED_INTERVAL_MS }),
      onLine: (line: string) => this.host.log.log(severity, `[${resource.id}] ${withoutColors(line)}`),
    };
    let running = this.runner.run({ ...command, ...options }, ({ code, remains, isUnproven, text }) => {
      if (code !== OcfCode.Success)
        return done({ code: isKilled ? undefined : code, ...(remains && { remains }), text: withoutColors(text) });
      const address = isKilled || action === 'stop' || isProbe ? undefined : monitoredAddressOf(resource);
      if (address === undefined || this.isWatched(resource.id))
        return done({ code, text, ...(isUnproven && { isUnproven }) });
      running = readLinks(this.host.processes, (links) => {
        const link = links && deadLinkOf(address, links);
        if (link === undefined) return done({ code, text });
        done({ code: OcfCode.Error, text: `the link of ${link} is down: repair it, or set monitor_link="0"` });
      });
    });
    return () => {
      isKilled = true;
      running.kill();
    };
  }

  /** Undefined if there is nothing to do. */
  private commandOf(call: AgentCall): Command | undefined {
    const { resource, action, depth, target } = call;
    const { agent, parameters, type } = resource;
    const ocfAction = OCF_ACTIONS[action] ?? action;
    if (agent.kind === 'none') return undefined;
    if (agent.kind === 'rgmanager') {
      const [major = '1', minor = '0'] = agent.version.split('.');
      return {
        agent: { kind: 'ocf', path: agent.path, root: agent.path.slice(0, agent.path.lastIndexOf('/')) },
        dialect: 'cluster-suite',
        action: action === 'status' ? 'monitor' : action,
        arguments: target === undefined ? [] : [target],
        // This agent's status starts the database if its lock file exists, as on a node that has crashed and is now a standby.
        parameters:
          type === 'orainstance' && call.isProbe === true ? { ...parameters, lockfile: IMPOSSIBLE_FILE } : parameters,
        depth,
        environment: { ...variablesOf(call), OCF_RA_VERSION_MAJOR: major, OCF_RA_VERSION_MINOR: minor },
      };
    }
    if (agent.kind === 'systemd') return { agent: { kind: 'systemd', unit: parameters['name']! }, action: ocfAction };
    if (agent.kind === 'ocf') {
      const environment = {
        OCF_RESOURCE_INSTANCE: parameters['name']!,
        OCF_RESOURCE_PROVIDER: agent.path.split('/').at(-2)!,
      };
      return { agent, action: ocfAction, parameters, depth, environment };
    }
    if (type === 'script') {
      const own = Object.entries(parameters).map(([name, value]) => [`OCF_RESKEY_${name}`, value] as const);
      const environment = { ...variablesOf(call), ...Object.fromEntries(own), OCF_CHECK_LEVEL: `${depth}` };
      return { agent: { kind: 'lsb', path: parameters['file']! }, action: ocfAction, environment };
    }
    // Unlike the original agents, Debian's know nothing of the other users of a mount or an export.
    if (action === 'stop' && (call.references > 0 || flagOf(parameters['no_unmount']) === true)) return undefined;
    const mapping = MAPPINGS[type]!;
    const translated = mapping.translate(parameters, call);
    const given = Object.entries(translated.parameters).filter(
      (entry): entry is [string, string] => entry[1] !== undefined,
    );
    return {
      agent: { kind: 'ocf', path: mappedPath(agent.root, mapping), root: agent.root },
      action: action === 'recover' && type === 'nfsclient' ? 'start' : ocfAction,
      environment: { OCF_RESOURCE_INSTANCE: translated.instance ?? instanceOf(call) },
      parameters: Object.fromEntries(given),
      depth: translated.depth ?? 0,
    };
  }
}

/** The variables that rgmanager sets besides the parameters. */
function variablesOf({ resource, references, timeoutMs }: AgentCall): Record<string, string> {
  return {
    OCF_RESOURCE_INSTANCE: resource.id,
    OCF_RESOURCE_TYPE: resource.type,
    OCF_RESKEY_RGMANAGER_meta_refcnt: `${references}`,
    OCF_RESKEY_RGMANAGER_meta_timeout: `${resource.enforceTimeouts ? 0 : Math.ceil(timeoutMs / 1000)}`,
  };
}

/** rgmanager's agents color their output even without a terminal. */
function withoutColors(text: string): string {
  return text.replace(/\p{Cc}\[[\d;]*[mG]/gu, '');
}

/** A stop may leave a resource running if another service uses it, if it is never checked, or if that is its agent's way. */
function isConfirmed({ resource, references }: AgentCall): boolean {
  // Its status may read a cache that is 30 s old, and takes a client for any other whose name begins alike.
  if (resource.agent.kind === 'rgmanager' && resource.type === 'nfsclient') return false;
  const isChecked = resource.actions.some(({ name, intervalMs }) => name === 'status' && intervalMs > 0);
  return references === 0 && isChecked && !outlastsStop(resource);
}
