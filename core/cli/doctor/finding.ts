import type { ConditionSeverity } from '../../base/conditions.js';

/** The subjects of findings. Their names are part of `chorale doctor --json`. */
export type Check =
  | 'configuration'
  | 'address'
  | 'daemon'
  | 'state-directory'
  | 'ring-port'
  | 'tcp-port'
  | 'key'
  | 'settings'
  | 'clock'
  | 'mtu'
  | 'round-trip';

/** A `problem` keeps a node out of the cluster, now or at its next start or failure. `unchecked` says nothing about health. */
export type Status = 'ok' | 'warning' | 'problem' | 'unchecked';

export interface Finding {
  readonly check: Check;
  readonly status: Status;
  /** The peer that it is about; missing for the local node. */
  readonly nodeId?: number;
  /** With knet. */
  readonly link?: number;
  /** The code and severity of a warning of `chorale status`. */
  readonly code?: string;
  readonly severity?: ConditionSeverity;
  readonly text: string;
  /** Missing only if the status is `ok`. */
  readonly remedy?: string;
}

export const ok = (check: Check, text: string): Finding => ({ check, status: 'ok', text });

const withRemedy =
  (status: Status) =>
  (check: Check, text: string, remedy: string): Finding => ({ check, status, text, remedy });

export const warning = withRemedy('warning');
export const problem = withRemedy('problem');
export const unchecked = withRemedy('unchecked');
