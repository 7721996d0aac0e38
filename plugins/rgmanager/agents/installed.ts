import { AgentRunner, OcfCode } from 'chorale/sdk/agents';
import type { ResourceAction } from 'chorale/sdk/agents';
import type { Logger } from 'chorale/sdk/engine';
import { flagOf } from '../configuration/findings.js';
import type { Host } from '../configuration/load.js';
import type { AgentCall, AgentResult, ResourceAgents } from '../node/types.js';
import { MAPPINGS, definitionsOf, mappedPath } from './mappings.js';
import { checkLink, findFile } from './queries.js';

/** An OCF agent needs a time limit, even where the configuration has none. */
const ADVISED_TIMEOUT_MS = 60_000;
/** Any interval tells an OCF agent that a check is not a probe. */
const ADVISED_INTERVAL_MS = 10_000;
const OCF_ACTIONS: Readonly<Record<string, string>> = { status: 'monitor', migrate: 'migrate_to' };

type Command = Pick<ResourceAction, 'agent' | 'action' | 'parameters' | 'environment' | 'arguments' | 'depth'>;

/** Runs the agents that are installed on this node. */
export class InstalledAgents implements ResourceAgents {
  private readonly runner: AgentRunner;

  constructor(private readonly host: Host & { readonly log: Logger }) {
    this.runner = new AgentRunner(host.processes, host.clock);
  }

  run(call: AgentCall, done: (result: AgentResult) => void): () => void {
    const { agent, type, parameters } = call.resource;
    const files = agent.kind === 'mapped' && type === 'vm' ? definitionsOf(parameters) : [];
    if (files.length < 2) return this.runAgent(call, done);
    let isKilled = false;
    let { kill } = findFile(this.host.processes, files, (xmlfile = files[0]!) => {
      if (isKilled) return done({ code: undefined, text: 'the search for its definition was killed' });
      kill = this.runAgent({ ...call, resource: { ...call.resource, parameters: { ...parameters, xmlfile } } }, done);
    });
    return () => {
      isKilled = true;
      kill();
    };
  }

  private runAgent(call: AgentCall, done: (result: AgentResult) => void): () => void {
    const { resource, action, isProbe } = call;
    const command = this.commandOf(call);
    if (command === undefined) {
      this.host.clock.timer(() => done({ code: OcfCode.Success, text: 'succeeded' })).start(0);
      return () => undefined;
    }
    const severity = action === 'status' ? 'debug' : 'info';
    let isKilled = false;
    const options = {
      instance: resource.id.replace(/[^\w.-]/g, '_'),
      timeoutMs: call.timeoutMs || ADVISED_TIMEOUT_MS,
      enforceTimeout: false,
      outlives: true,
      ...(action === 'status' && isProbe !== true && { intervalMs: ADVISED_INTERVAL_MS }),
      onLine: (line: string) => this.host.log.log(severity, `[${resource.id}] ${withoutColors(line)}`),
    };
    let running = this.runner.run({ ...command, ...options }, ({ code, remains, text }) => {
      if (code !== OcfCode.Success)
        return done({ code: isKilled ? undefined : code, ...(remains && { remains }), text: withoutColors(text) });
      if (isKilled || !watchesLink(call)) return done({ code, text });
      running = checkLink(this.host.processes, resource.parameters['address']!, (problem) =>
        done(problem === undefined ? { code, text } : { code: OcfCode.Error, text: problem }),
      );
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
        action,
        arguments: target === undefined ? [] : [target],
        parameters,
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
    // Unlike the original agents, Filesystem knows nothing of a mount's other users.
    if (action === 'stop' && (call.references > 0 || flagOf(parameters['no_unmount']) === true)) return undefined;
    const mapping = MAPPINGS[type]!;
    const translated = mapping.translate(parameters, call);
    const given = Object.entries(translated.parameters).filter(
      (entry): entry is [string, string] => entry[1] !== undefined,
    );
    return {
      agent: { kind: 'ocf', path: mappedPath(agent.root, mapping), root: agent.root },
      action: ocfAction,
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

function watchesLink({ resource: { agent, type, parameters }, action, isProbe }: AgentCall): boolean {
  const isAddress = agent.kind === 'mapped' && type === 'ip';
  return isAddress && action !== 'stop' && isProbe !== true && flagOf(parameters['monitor_link']) !== false;
}
