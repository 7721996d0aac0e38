import { actionNameOf, agentName, ocfCodeText, type ResourceAction, type ResourceAgent } from './agent.js';
import { fromLsbStatus, fromSuiteStatus } from './results.js';
import { EXIT_REASON_PREFIX, reasonIn, type Steps } from './steps.js';
import { systemdSteps } from './systemd.js';

export function* stepsOf(call: ResourceAction, isQuery = false): Steps {
  const { agent } = call;
  if (agent.kind === 'systemd') return yield* systemdSteps(agent.unit, call);
  const isOcf = agent.kind === 'ocf';
  const action = !isOcf && call.action === 'monitor' ? 'status' : actionNameOf(call);
  const { exitCode, output } = yield {
    program: agent.path,
    arguments: [action, ...(call.arguments ?? [])],
    environment: { ...(isOcf && ocfVariables(agent, call)), ...call.environment },
    isQuery,
  };
  const translate = !isOcf ? fromLsbStatus : call.dialect === 'cluster-suite' ? fromSuiteStatus : undefined;
  const result = translate !== undefined && action === 'status' ? translate(exitCode, output) : { code: exitCode };
  if (exitCode === 0) return { ...result, outcome: 'succeeded' };
  const code = isOcf && result.code === exitCode ? ocfCodeText(exitCode) : exitCode;
  return { ...result, outcome: `exited with code ${code}${reasonIn(output)}` };
}

function ocfVariables(agent: ResourceAgent & { kind: 'ocf' }, call: ResourceAction): Record<string, string> {
  const { action, parameters = {}, depth = 0 } = call;
  return {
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
  };
}
