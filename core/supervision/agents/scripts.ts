import { agentName, ocfCodeText } from './agent.js';
import type { ResourceAction, ResourceAgent } from './agent.js';
import { fromLsbStatus } from './results.js';
import { EXIT_REASON_PREFIX, reasonIn } from './steps.js';
import type { Steps } from './steps.js';
import { systemdSteps } from './systemd.js';

export function stepsOf(call: ResourceAction, isQuery = false): Steps {
  const { agent } = call;
  if (agent.kind === 'systemd') return systemdSteps(agent.unit, call);
  return agent.kind === 'ocf' ? ocfSteps(agent, call, isQuery) : lsbSteps(agent.path, call, isQuery);
}

function* ocfSteps(agent: ResourceAgent & { kind: 'ocf' }, call: ResourceAction, isQuery: boolean): Steps {
  const { action, parameters = {}, depth = 0 } = call;
  const environment = {
    OCF_ROOT: agent.root,
    OCF_RA_VERSION_MAJOR: '1',
    OCF_RA_VERSION_MINOR: '1',
    OCF_RESOURCE_INSTANCE: call.instance,
    OCF_RESOURCE_TYPE: agentName(agent),
    OCF_CHECK_LEVEL: `${depth}`,
    OCF_EXIT_REASON_PREFIX: EXIT_REASON_PREFIX,
    // These are Pacemaker's, but most agents depend on them.
    OCF_RESKEY_CRM_meta_name: action,
    OCF_RESKEY_CRM_meta_timeout: `${call.timeoutMs}`,
    OCF_RESKEY_CRM_meta_interval: `${call.intervalMs ?? 0}`,
    ...Object.fromEntries(Object.entries(parameters).map(([name, value]) => [`OCF_RESKEY_${name}`, value])),
    ...call.environment,
  };
  const { exitCode, output } = yield {
    program: agent.path,
    arguments: [action, ...(call.arguments ?? [])],
    environment,
    isQuery,
  };
  return { code: exitCode, outcome: outcomeOf(exitCode, ocfCodeText(exitCode), output) };
}

function* lsbSteps(path: string, call: ResourceAction, isQuery: boolean): Steps {
  const action = call.action === 'monitor' ? 'status' : call.action;
  const environment = call.environment ?? {};
  const { exitCode, output } = yield {
    program: path,
    arguments: [action, ...(call.arguments ?? [])],
    environment,
    isQuery,
  };
  const result = action === 'status' ? fromLsbStatus(exitCode) : { code: exitCode };
  return { ...result, outcome: outcomeOf(exitCode, `${exitCode}`, output) };
}

function outcomeOf(exitCode: number, codeText: string, output: string): string {
  return exitCode === 0 ? 'succeeded' : `exited with code ${codeText}${reasonIn(output)}`;
}
