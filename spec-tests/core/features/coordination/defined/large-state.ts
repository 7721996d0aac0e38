import type { Capabilities } from 'chorale/sdk';
import {
  SERVICE_ENVIRONMENT,
  type ServiceEnvironment,
} from '../../../../../core/features/coordination/defined/environment.js';

/** Has a simulated node keep its services' threads current from this size of their state. */
export function largeFrom(largeStateBytes: number): Capabilities {
  return { [SERVICE_ENVIRONMENT]: (): ServiceEnvironment => ({ settings: () => undefined, largeStateBytes }) };
}
