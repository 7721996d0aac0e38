// Warnings before a change. Metadata is often wrong, so only the trial decides whether a definition works.
import { execFile } from 'node:child_process';
import { basename } from 'node:path';
import type { AgentFindings } from '../messages.proto.js';
import { typeOf } from './identity.js';
import type { Resource } from './stack.js';

const TYPES: Readonly<Record<string, readonly [pattern: RegExp, wanted: string]>> = {
  integer: [/^[-+]?\d+(ms|s|m|min|h)?$/, 'an integer'],
  boolean: [/^(true|false|yes|no|on|off|1|0)$/i, 'true or false'],
};
/** They only set a node attribute, for Pacemaker's constraints. */
const SETS_ATTRIBUTES =
  /^(ethmonitor|ovsmonitor|pingd?|ifspeed|attribute|SysInfo|Health\w+|storage-mon|NodeUtilization)$/;
/** As ocf-shellfuncs says it. */
const MISSING_PROGRAM = /couldn't find command: (\S+)/;

export const REPLICATION =
  'For a replicated database, run Pacemaker on Chorale: see docs/reference/failover/replicated-postgresql.md';

/** It quotes no value, which could be a password. */
export function parameterDoubts(
  { agent, parameters }: Resource,
  { problem, parameters: known }: AgentFindings,
): string[] {
  if (problem !== undefined) return [`the parameters of ${agent} are not checked: ${problem}`];
  const given = Object.entries(parameters).flatMap(([key, value]) => {
    const parameter = known.find(({ name }) => name === key);
    if (parameter === undefined) return noParameter(agent, key, known);
    const [pattern, wanted] = TYPES[parameter.type] ?? [];
    const fits = value === parameter.defaultValue || pattern?.test(value) !== false;
    return fits ? [] : `${agent} declares ${key} as ${wanted}`;
  });
  const missing = known.filter(({ name, isRequired }) => isRequired && !parameters[name]);
  return [...given, ...missing.map(({ name }) => `${agent} needs the parameter "${name}"`)];
}

/** The parameters that a change gives to a resource, and that its agent is not known to declare. */
export function unknownParameters(resource: Resource, before: Resource, findings: AgentFindings): string[] {
  const { problem, isInstalled, parameters: known } = findings;
  // Such a node cannot run the resource with any parameters.
  if (problem !== undefined && !isInstalled) return [];
  return Object.keys(resource.parameters)
    .filter((key) => !Object.hasOwn(before.parameters, key) && !known.some(({ name }) => name === key))
    .map((key) =>
      problem === undefined
        ? noParameter(resource.agent, key, known)
        : `the parameter "${key}" of ${resource.agent} cannot be checked: ${problem}`,
    );
}

function noParameter(agent: string, key: string, known: AgentFindings['parameters']): string {
  return `${agent} has no parameter "${key}"; it has ${known.map(({ name }) => name).join(', ') || 'none'}`;
}

/** Warnings about the features of this agent that need Pacemaker. */
export function agentDoubts(resource: Resource, findings: readonly AgentFindings[]): string[] {
  const { agent } = resource;
  // pgsql replicates only with rep_mode. Other agents replicate whenever Pacemaker clones them, so their parameters do not tell.
  const isStandalone = typeOf(resource) === 'pgsql' && (resource.parameters['rep_mode'] ?? 'none') === 'none';
  if (!isStandalone && findings.some(({ canPromote }) => canPromote))
    return [
      `${agent} can promote a replica, but AMF does not promote or replicate: the data must be on shared storage. ${REPLICATION}`,
    ];
  if (!agent.startsWith('ocf:') || !SETS_ATTRIBUTES.test(typeOf(resource))) return [];
  return [
    `${agent} needs Pacemaker's attribute daemon, and moves nothing here: leave it out. AMF itself moves an address whose link has lost its carrier`,
  ];
}

/** If an agent's text is about a missing program: the parameter that selects it, and where this host has one of that name. */
export async function missingProgram(
  resource: Resource,
  { parameters }: AgentFindings,
  text: string,
): Promise<string | undefined> {
  const [, program] = MISSING_PROGRAM.exec(text) ?? [];
  if (program === undefined) return undefined;
  const problem = `${resource.agent} needs the program ${program}`;
  const key = parameters.find(
    ({ name, defaultValue }) => (resource.parameters[name] ?? defaultValue) === program,
  )?.name;
  if (key === undefined) return `${problem}: install it`;
  const script = 'ls -d /usr/*bin/"$1" /usr/*/bin/"$1" /usr/lib/*/*/bin/"$1"';
  const listed = await new Promise<string>((resolve) =>
    execFile('sh', ['-c', script, 'sh', basename(program)], (_error, stdout) => resolve(stdout)),
  );
  const paths = listed.split('\n').filter((path) => path !== '' && path !== program);
  if (paths.length === 0) return `${problem}: install it, or give its path with ${key}=PATH`;
  return `${problem}, which is missing: give it ${paths.map((path) => `${key}=${path}`).join(' or ')}`;
}
