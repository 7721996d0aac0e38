import { causesOf } from '../../base/errors.js';
import type { ClusterConfig } from '../config/model.js';
import { Source, type Fault } from '../config/validation/faults.js';
import { quorumFaults } from '../config/validation/quorum-faults.js';
import type { StartError } from '../../host/contract/errors.js';
import { KeyFileError } from '../encryption/secret.js';
import { DaemonExit } from './exit-codes.js';
import { hostWarnings, missingOnHost, toleratedOnHost, type Call } from './requirements.js';

export function fatal(source: string, errors: readonly StartError[]): Fault[] {
  return errors.map((error) => ({
    severity: 'fatal',
    source,
    ...codeOf(error),
    text: error.message,
    exitCode: error.exitCode,
  }));
}

function codeOf(error: StartError): Pick<Fault, 'code'> {
  const causes = causesOf(error);
  if (causes.some((cause) => cause instanceof KeyFileError)) return { code: 'key-file' };
  return causes.some(({ code }) => code === 'EADDRNOTAVAIL') ? { code: 'address' } : {};
}

export const lacksAddon = (faults: readonly Fault[]): boolean =>
  faults.some(({ exitCode }) => exitCode === DaemonExit.TRANSPORT);

/** The part of the validator that runs no plugin and no program, and so may run in a daemon. */
export function basicFaults(config: ClusterConfig, call: Call): Fault[] {
  const missing = fatal(Source.HOST, missingOnHost(config, call));
  const warnings = lacksAddon(missing) ? [] : hostWarnings(config, call);
  return [
    ...fatal(Source.HOST, toleratedOnHost(config)).map((fault): Fault => ({ ...fault, code: 'tolerated' })),
    ...missing,
    ...warnings.map((text): Fault => ({ severity: 'warning', source: Source.HOST, text })),
    ...quorumFaults(config),
  ];
}
