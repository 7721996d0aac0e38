import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { parseAgentMetadata, parseResourceAgent } from 'chorale/sdk/agents';
import { CommandError, editClusterFile, messageOf, withControl } from 'chorale/sdk/cli';
import type { CommandContext } from 'chorale/sdk/cli';
import { findingsOf } from '../inspection.js';
import type { AgentFindings, NodeFindings } from '../messages.proto.js';
import { SERVICE } from '../operations.js';

const SECTION = 'service {\n  name: chorale/amf\n}\n';
const NAMES_AMF = /^[ \t]*name[ \t]*:[ \t]*(chorale\/|openais_)amf\s*$/m;
const IS_MANAGED = /^[ \t]*manage_config[ \t]*:[ \t]*(yes|on|true|1)\b/im;
const METADATA_MS = 30_000;

export async function isLoaded({ daemon }: CommandContext): Promise<boolean> {
  const { services } = await withControl(daemon(), (control) => control.status());
  return services.some(({ service }) => service === SERVICE.name);
}

/** Adds AMF to a managed corosync.conf that lacks it, so that restarted and new nodes have it too. */
export async function loadForGood(context: CommandContext, allowDown: boolean): Promise<void> {
  const wasLoaded = await isLoaded(context);
  const withSection = (text: string): string =>
    NAMES_AMF.test(text) || (wasLoaded && !IS_MANAGED.test(text)) ? text : `${text.trimEnd()}\n\n${SECTION}`;
  try {
    if (await editClusterFile(context, withSection, { allowDown })) context.io.err('Loaded AMF on all nodes.');
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    const text = `"service { name: chorale/amf }" cannot be added to corosync.conf: ${error.message}`;
    if (!wasLoaded) throw new CommandError(error.exitCode, text, error.code);
    context.io.err(`Warning: ${text}`);
  }
}

/** For a dry run before AMF is loaded: the metadata of the OCF agents on this host. */
export async function inspectHere(agents: readonly string[]): Promise<NodeFindings[]> {
  const findings = await Promise.all(agents.map(inspectOne));
  return [{ node: 'this node', agents: findings, hasSection: false, isRecording: false }];
}

async function inspectOne(name: string): Promise<AgentFindings> {
  const agent = parseResourceAgent(name);
  if (agent.kind !== 'ocf') return { parameters: [] };
  const options = { env: { ...process.env, OCF_ROOT: agent.root }, timeout: METADATA_MS };
  try {
    return findingsOf(parseAgentMetadata((await promisify(execFile)(agent.path, ['meta-data'], options)).stdout));
  } catch (error) {
    return findingsOf(new Error(`its metadata cannot be read: ${messageOf(error)}`));
  }
}
