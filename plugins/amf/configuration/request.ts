import { SaError } from 'chorale/sdk/library';
import { AmfConfigurationError, readConfiguration } from './index.js';
import type { ClusterConfiguration } from './types.js';

/** Throws an SaError with the file and line. */
export function configurationOf(text: string, file: string): ClusterConfiguration {
  try {
    return readConfiguration(text, file);
  } catch (error) {
    if (error instanceof AmfConfigurationError) throw new SaError('ERR_INVALID_PARAM', error.message);
    throw error;
  }
}
