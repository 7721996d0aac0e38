import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { OcfCode, parseAgentMetadata, parseResourceAgent } from 'chorale/sdk/agents';
import type { ResourceAgent } from 'chorale/sdk/agents';
import { CommandError, editClusterConfig, messageOf, withControl } from 'chorale/sdk/cli';
import type { CommandContext, ConfigText } from 'chorale/sdk/cli';
import { secretsIn, sectionsAt, valueIn, withoutSecrets } from 'chorale/sdk/engine';
import { findingsOf } from '../inspection.js';
import type { AgentFindings, Check, NodeFindings } from '../messages.proto.js';
import { SERVICE } from '../operations.js';

const NAMES: readonly unknown[] = ['chorale/amf', 'openais_amf'];
const AGENT_MS = 30_000;
const HERE = { node: 'this node', agents: [], objections: [], hasSection: false, isRecording: false };

export async function isLoaded({ daemon }: CommandContext): Promise<boolean> {
  const { services } = await withControl(daemon(), (control) => control.status());
  return services.some(({ service }) => service === SERVICE.name);
}

/** Adds AMF to a managed corosync.conf that lacks it, so that restarted and new nodes have it too. */
export async function loadForGood(context: CommandContext, allowDown: boolean): Promise<void> {
  const wasLoaded = await isLoaded(context);
  try {
    if (await editClusterConfig(context, (file) => addService(file, wasLoaded), { allowDown }))
      context.io.err('Loaded AMF on all nodes.');
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    // An embedded node gets AMF from its program at every start.
    if (wasLoaded && error.code === 'CS_ERR_NOT_EXIST') return;
    const text = `"service { name: chorale/amf }" cannot be added to corosync.conf: ${error.message}`;
    if (!wasLoaded) throw new CommandError(error.exitCode, text, error.code);
    context.io.err(`Warning: ${text}`);
  }
}

export function addService(file: ConfigText, wasLoaded: boolean): void {
  if (sectionsAt(file.root, 'service').some((service) => NAMES.includes(valueIn(service, 'name')))) return;
  if (!wasLoaded || file.get('system.manage_config') === 'yes')
    file.addSection(file.root, 'service', [['name', 'chorale/amf']]);
}

/** For a dry run before AMF is loaded: the metadata of the OCF agents on this host. */
export async function inspectHere(agents: readonly string[]): Promise<NodeFindings> {
  return { ...HERE, agents: await Promise.all(agents.map(inspectOne)) };
}

/** For a dry run before AMF is loaded: `validate-all` on this host. */
export async function validateHere(checks: readonly Check[]): Promise<NodeFindings[]> {
  return [{ ...HERE, objections: await Promise.all(checks.map(validateOne)) }];
}

async function inspectOne(name: string): Promise<AgentFindings> {
  if (parseResourceAgent(name).kind !== 'ocf') return { parameters: [], canValidate: false };
  try {
    return findingsOf(parseAgentMetadata((await runAgent(name, 'meta-data')).stdout));
  } catch (error) {
    return findingsOf(new Error(`its metadata cannot be read: ${messageOf(error)}`));
  }
}

async function validateOne({ agent, parameters }: Check): Promise<string> {
  try {
    await runAgent(agent, 'validate-all', parameters);
    return '';
  } catch (error) {
    const { code, stderr } = error as { code: unknown; stderr: string };
    if (code === OcfCode.Unimplemented) return '';
    const secrets = parameters.flatMap(({ name, value }) => secretsIn(name, value));
    const reason = withoutSecrets(stderr, secrets).trim().split('\n').at(-1)!;
    return `${agent} validate-all has failed: ${reason.replace('ocf-exit-reason:', '')}`;
  }
}

function runAgent(name: string, action: string, parameters: Check['parameters'] = []) {
  const { path, root } = parseResourceAgent(name) as ResourceAgent & { kind: 'ocf' };
  const variables = Object.fromEntries(parameters.map((one) => [`OCF_RESKEY_${one.name}`, one.value]));
  const env = { ...process.env, ...variables, OCF_ROOT: root, OCF_RESOURCE_INSTANCE: 'inspection' };
  return promisify(execFile)(path, [action], { env, timeout: AGENT_MS });
}
