import { messageOf } from 'chorale/sdk/cli';
import type { HostCheck } from 'chorale/sdk/cli';
import { actionOf, argumentsOf } from '../agents/arguments.js';
import { readConfiguration } from '../configuration/source.js';
import type { ConfiguredNode, DeviceUse, Method } from '../configuration/types.js';
import { findAgent, readMetadata } from './metadata.js';
import type { AgentMetadata, AgentParameter } from './metadata.js';

/** Every agent accepts these, whatever its metadata says. */
const ALWAYS_KNOWN = ['agent', 'nodename', 'action', 'option'];
const SYNONYMS: Readonly<Record<string, string>> = { enable: 'on', disable: 'off' };

interface Findings {
  readonly errors: Set<string>;
  readonly warnings: Set<string>;
}

/** For `choraled -t`: checks the fencing configuration, and each agent's parameters against its metadata. */
const hostCheck: HostCheck = async (keys) => {
  const { nodes, devices, problems, watchdogSeconds } = readConfiguration(keys);
  const found: Findings = { errors: new Set(problems), warnings: new Set() };
  const agents = new Map<string, AgentMetadata>();
  for (const agent of new Set(devices.map((device) => device.agent))) {
    try {
      agents.set(agent, await readMetadata(agent));
    } catch (error) {
      if (findAgent(agent) === undefined) found.errors.add(messageOf(error));
      else found.warnings.add(`${messageOf(error)}, so its parameters are not checked`);
    }
  }
  for (const node of nodes) {
    if (node.methods.length === 0 && watchdogSeconds === 0) found.warnings.add(`node ${node.name} has no fence method`);
    checkNode(node, agents, found);
  }
  if (watchdogSeconds > 0 && nodes.length === 2)
    found.warnings.add('of two nodes, the watchdog resets the survivor too or is not used: add a third node');
  return { errors: [...found.errors], warnings: [...found.warnings] };
};

export default hostCheck;

function checkNode(node: ConfiguredNode, agents: ReadonlyMap<string, AgentMetadata>, found: Findings): void {
  const { name, methods, unfence } = node;
  for (const method of methods.filter((one) => restoresPowerEarly(one, agents)))
    found.warnings.add(
      `method "${method.name}" of node ${name} switches one port on before the next is off, so a node with dual power supplies ` +
        'never loses power: give its devices the actions off, off, on, on',
    );
  for (const use of [...methods.flatMap(({ uses }) => uses), ...unfence]) {
    const metadata = agents.get(use.device.agent);
    if (metadata === undefined) continue;
    checkUse(use, name, metadata, found);
    if (metadata.needsUnfencing && !unfence.some(({ device }) => device === use.device))
      found.warnings.add(`node ${name} needs device ${use.device.name} among its unfence devices`);
  }
}

/** Only power agents can reboot, which is their default action. */
function restoresPowerEarly({ uses }: Method, agents: ReadonlyMap<string, AgentMetadata>): boolean {
  const actions = uses.filter(({ device }) => agents.get(device.agent)?.actions.includes('reboot')).map(actionOf);
  const restored = actions.findIndex((action) => action !== 'off');
  return restored >= 0 && actions.slice(restored + 1).some((action) => action !== 'on');
}

/** The messages quote no value, which could be a password under a misspelled name. */
function checkUse(use: DeviceUse, node: string, metadata: AgentMetadata, { errors, warnings }: Findings): void {
  const { device } = use;
  const { parameters, actions } = metadata;
  const here = `device ${device.name} of node ${node}`;
  const see = `see "chorale fence describe ${device.agent}"`;
  const given = new Map<string, string>();
  for (const [key, value] of argumentsOf(use, node)) {
    const where = device.parameters.some(([name]) => name === key) ? `device ${device.name}` : here;
    const parameter = parameters.find(({ name }) => name === key.replaceAll('-', '_') || name === key);
    given.set(parameter?.name ?? key, value);
    if (ALWAYS_KNOWN.includes(key)) continue;
    const expected = parameter && expectedOf(parameter, value.trim().replace(/^"(.*)"$/, '$1'));
    if (parameter === undefined) warnings.add(`${where}: ${device.agent} ignores the parameter ${key}; ${see}`);
    else if (expected !== undefined) errors.add(`${where}: the parameter ${key} must be ${expected}`);
  }
  const isGiven = (name: string | undefined): boolean => name !== undefined && (given.get(name) ?? '') !== '';
  for (const { name, required, deprecated, obsoletes, default: usual } of parameters) {
    if (!required || deprecated || usual !== undefined || ALWAYS_KNOWN.includes(name)) continue;
    // The node's name is the default port, and `uuid` replaces the port of a virtual machine.
    if (isGiven(name) || isGiven(obsoletes) || name === 'plug' || name === 'port') continue;
    errors.add(`${here}: ${device.agent} needs the parameter ${name}; ${see}`);
  }
  const action = actionOf(use);
  if (action !== '' && actions.length > 0 && !actions.includes(action) && !actions.includes(SYNONYMS[action] ?? action))
    errors.add(`${here}: ${device.agent} has no action "${action}"; ${see}`);
}

/** Undefined if the value fits. */
function expectedOf({ type, values }: AgentParameter, value: string): string | undefined {
  if (value === '') return undefined;
  if (type === 'integer' || type === 'second') return /^-?\d+(\.\d+)?$/.test(value) ? undefined : 'a number';
  if (type === 'boolean') return /^([01]|yes|no|true|false|on|off)$/i.test(value) ? undefined : '0 or 1';
  const isChoice = values.length === 0 || values.some((one) => one.toLowerCase() === value.toLowerCase());
  return isChoice ? undefined : `one of ${values.join(', ')}`;
}
