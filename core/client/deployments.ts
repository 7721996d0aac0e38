import { CsError, CsErrorCode } from '../base/errors.js';
import type { DeploymentReply, DeploymentRequest } from '../protocol/deployment.js';
import type { ControlClient } from './control-client.js';

/** Changes or lists the deployed services. It is no method of the client, whose types are public. */
export async function askDeployments(control: ControlClient, request: DeploymentRequest): Promise<DeploymentReply> {
  const reply = await control.deploy(JSON.stringify(request)).catch((error: unknown) => {
    if (!(error instanceof CsError) || error.code !== CsErrorCode.ERR_INVALID_PARAM) throw error;
    throw new CsError(
      'ERR_NOT_SUPPORTED',
      'the daemon is of release 0.4.0 or earlier, which has no deployments: upgrade it',
    );
  });
  return JSON.parse(reply) as DeploymentReply;
}
