import type { Capabilities } from 'chorale/sdk';
import { SERVICE_ENVIRONMENT } from '../../../../../core/features/coordination/defined/environment.js';
import { provide } from '../../../../../core/host/contract/capabilities.js';

/** Has a simulated node keep its services' threads current from this size of their state. */
export function largeFrom(largeStateBytes: number): Capabilities {
  return provide(SERVICE_ENVIRONMENT, () => ({ settings: () => undefined, largeStateBytes }));
}
