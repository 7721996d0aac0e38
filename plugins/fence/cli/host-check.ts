import { messageOf } from 'chorale/sdk/cli';
import type { BundledHostCheck } from 'chorale/sdk/internal';
import { withoutSecrets } from 'chorale/sdk/engine';
import { actionOf, argumentsOf, inputOf, isVouched, secretsOf, switchesOff } from '../agents/arguments.js';
import { OPENING_ACTIONS, isFabric, methodActionOf } from '../agents/fabric.js';
import {
  actionFor,
  hasAction,
  hasStatus,
  missingAction,
  type AgentMetadata,
  type AgentParameter,
} from '../agents/metadata.js';
import { messagesOf } from '../agents/output.js';
import { wrongTargets } from '../agents/plugs.js';
import { readConfiguration } from '../configuration/source.js';
import type { ConfiguredNode, DeviceUse, Method } from '../configuration/types.js';
import { ONLY_HEURISTICS, vouchAdvice } from '../evidence/verdict.js';
import { findAgent, readMetadata, runAgent } from './metadata.js';
import { checkQuorum } from './quorum-check.js';
import { checkSettings } from './settings-check.js';

/** Every agent accepts these, whatever its metadata says. */
const ALWAYS_KNOWN = ['agent', 'nodename', 'action', 'option'];
/** A push has only some seconds for the agents of all nodes. */
const PARALLEL_AGENTS = 4;

interface Findings {
  readonly errors: Set<string>;
  readonly warnings: Set<string>;
  /** The metadata of the agents that give any. */
  readonly agents: Map<string, AgentMetadata>;
}

/** Checks the fencing configuration, and each agent's parameters against its metadata and by `validate-all`. */
const hostCheck: BundledHostCheck = async (keys) => {
  const configuration = readConfiguration(keys);
  const { nodes, devices, problems, watchdogSeconds } = configuration;
  const agents = new Map<string, AgentMetadata>();
  const found: Findings = { errors: new Set(problems), warnings: new Set(), agents };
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
    checkNode(node, found);
  }
  for (let first = 0; first < nodes.length; first += PARALLEL_AGENTS) {
    const batch = nodes.slice(first, first + PARALLEL_AGENTS);
    for (const { errors, warnings } of await Promise.all(batch.map((node) => validateNode(node, agents)))) {
      for (const text of errors) found.errors.add(text);
      for (const text of warnings) found.warnings.add(text);
    }
  }
  const hazards = wrongTargets(nodes, ({ device }) => agents.get(device.agent));
  const quorum = checkQuorum(keys, { nodes, watchdogSeconds }, ({ agent }) => agents.get(agent));
  return {
    errors: [...found.errors],
    hazards: [...hazards, ...quorum.hazards],
    warnings: [...found.warnings, ...quorum.warnings, ...checkSettings(configuration)],
    reportsOverlap: quorum.reportsOverlap,
  };
};

export default hostCheck;

function checkNode(node: ConfiguredNode, found: Findings): void {
  const { name, methods, unfence } = node;
  for (const method of methods) checkEvidence(method, node, found);
  for (const method of methods.filter((one) => restoresPowerEarly(one, node, found.agents)))
    found.warnings.add(
      `method "${method.name}" of node ${name} switches one port on before the next is off, so a node with dual power supplies ` +
        'never loses power: give its devices the actions off, off, on, on',
    );
  for (const use of [...methods.flatMap(({ uses }) => uses), ...unfence]) {
    const metadata = found.agents.get(use.device.agent);
    if (metadata === undefined) continue;
    checkUse(use, name, metadata, found);
    checkAction(use, node, metadata, found);
  }
}

function checkEvidence({ name, uses }: Method, node: ConfiguredNode, { agents, warnings }: Findings): void {
  const lines = uses.filter((use) => switchesOff(use) && agents.get(use.device.agent)?.kind !== 'heuristic');
  if (lines.length === 0)
    warnings.add(`method "${name}" of node ${node.name} never counts, because ${ONLY_HEURISTICS}`);
  if (lines.some((use) => isVouched(use) || hasStatus(agents.get(use.device.agent)))) return;
  for (const { device } of lines.filter((use) => findAgent(use.device.agent) !== undefined))
    warnings.add(
      `${device.agent} declares no action "status", so a new or changed method with device ${device.name} does not count: ${vouchAdvice(device)}`,
    );
}

function checkAction(
  use: DeviceUse,
  node: ConfiguredNode,
  metadata: AgentMetadata,
  { errors, warnings }: Findings,
): void {
  const here = `device ${use.device.name} of node ${node.name}`;
  const isUnfencing = node.unfence.includes(use);
  const wanted = actionOf(use) || (isUnfencing ? 'on' : '');
  const action = actionFor(wanted, metadata);
  if (action === undefined || (wanted === 'reboot' && !hasAction(metadata, wanted)))
    errors.add(`${here}: ${missingAction(use.device, wanted)}`);
  else if (!isUnfencing && metadata.targetActions.includes(action))
    (switchesOff(use) ? errors : warnings).add(
      `${here}: the action "${action}" works only on the node itself, so a method cannot run it: remove the line`,
    );
  else if (
    !isUnfencing &&
    isFabric(use, node, metadata) &&
    OPENING_ACTIONS.includes(methodActionOf(use, node, metadata) ?? '')
  )
    warnings.add(
      `${here}: the action "${action}" would open a fabric port while the fenced node still runs: use only "off", ` +
        'or remove the unfence line of a power switch',
    );
}

/** Lets the agents check their own parameters. That reaches no device. */
async function validateNode(node: ConfiguredNode, agents: Findings['agents']): Promise<Findings> {
  const found: Findings = { errors: new Set(), warnings: new Set(), agents };
  const checked = new Set<string>();
  for (const use of [...node.methods.flatMap(({ uses }) => uses), ...node.unfence]) {
    const { agent, name } = use.device;
    const parameters = argumentsOf(use, node.name, 'validate-all');
    const input = inputOf(parameters);
    if (found.agents.get(agent)?.actions.includes('validate-all') !== true || checked.has(input)) continue;
    checked.add(input);
    const { ok, hasTimedOut, stdout, stderr } = await runAgent(findAgent(agent)!, [], input);
    const lines = messagesOf(withoutSecrets(`${stdout}\n${stderr}`, secretsOf(parameters)));
    // fence_scsi and fence_mpath report an error, and exit with 0.
    const failures = new Set(lines.flatMap((line) => /\bFailed: (.*)/.exec(line)?.[1] ?? []));
    const reason = [...failures].join('; ') || (lines.at(-1) ?? 'it gives no reason');
    const here = `device ${name} of node ${node.name}: ${agent}`;
    if (hasTimedOut) found.warnings.add(`${here} has timed out in validate-all`);
    else if (!ok || failures.size > 0) found.errors.add(`${here} rejects its parameters: ${reason}`);
  }
  return found;
}

/** The default action of a power agent is `reboot`. */
function restoresPowerEarly(
  { uses }: Method,
  node: ConfiguredNode,
  agents: ReadonlyMap<string, AgentMetadata>,
): boolean {
  const reboots = (metadata?: AgentMetadata) => metadata?.kind === 'power' && metadata.actions.includes('reboot');
  const actions = uses
    .filter(({ device }) => reboots(agents.get(device.agent)))
    .map((use) => methodActionOf(use, node, agents.get(use.device.agent)));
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
  // Some agents take the plug from `nodename` or `uuid`. fence_scsi does without declaring it, which only `validate-all` shows.
  const mayLackPlug =
    actions.includes('validate-all') ||
    ['plug', 'port', 'uuid'].some(isGiven) ||
    parameters.some(({ name }) => name === 'nodename');
  for (const { name, required, deprecated, obsoletes, default: defaultValue } of parameters) {
    if (!required || deprecated || defaultValue !== undefined || ALWAYS_KNOWN.includes(name)) continue;
    if (isGiven(name) || isGiven(obsoletes) || ((name === 'plug' || name === 'port') && mayLackPlug)) continue;
    errors.add(`${here}: ${device.agent} needs the parameter ${name}; ${see}`);
  }
}

/** Undefined if the value fits. */
function expectedOf({ type, values }: AgentParameter, value: string): string | undefined {
  if (value === '') return undefined;
  if (type === 'integer' || type === 'second') return /^-?\d+(\.\d+)?$/.test(value) ? undefined : 'a number';
  if (type === 'boolean') return /^([01]|yes|no|true|false|on|off)$/i.test(value) ? undefined : '0 or 1';
  const isChoice = values.length === 0 || values.some((one) => one.toLowerCase() === value.toLowerCase());
  return isChoice ? undefined : `one of ${values.join(', ')}`;
}
