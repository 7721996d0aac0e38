import type { DeploymentReply, DeploymentRequest } from './protocol/deployment.js';
import type { ControlClient } from './control-client.js';

/** Changes or lists the deployed services. It is no method of the client, whose types are public. */
export async function askDeployments(control: ControlClient, request: DeploymentRequest): Promise<DeploymentReply> {
  return JSON.parse(await control.deploy(JSON.stringify(request))) as DeploymentReply;
}
