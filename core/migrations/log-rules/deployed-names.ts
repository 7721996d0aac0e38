import { SERVICE_IDS } from '../../base/service-table.js';

/** Whether a built-in service gives way to a stored deployment with its name. Up to release 0.6.0, "confdb" could be deployed. */
export function yieldsToDeployment(serviceId: number | undefined): boolean {
  return serviceId === SERVICE_IDS.confdb;
}
