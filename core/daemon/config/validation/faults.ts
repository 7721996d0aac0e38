/** One result of the validator (core/roles/validate.ts). */
export interface Fault {
  /**
   * - `fatal`: the daemon would not start, or without a grant, a log file or a plugin. A push is refused.
   * - `error`: it starts, but a service cannot do its work. `choraled -t` fails, and a push needs `--force`.
   * - `hazard`: the file allows two quorums, fences the wrong node or leaves a service idle. `choraled -t` only warns, because Corosync
   *   accepts such files, and a push needs `--force`.
   */
  readonly severity: 'fatal' | 'error' | 'hazard' | 'warning';
  /** The directive, the service, or one of `Source`. */
  readonly source: string;
  /** For the faults that some commands treat specially. A `tolerated` one does not prevent a start. */
  readonly code?: 'key-file' | 'address' | 'tolerated' | 'quorum-overlap' | 'unknown-parameter';
  /** The cause and the remedy. */
  readonly text: string;
  /** That of `choraled -t`, for the first two severities. */
  readonly exitCode?: number;
}

export const Source = {
  /** The prerequisites on this host. */
  HOST: 'host',
  /** The dry run of the start. */
  START: 'start',
  /** The validator has given no result. */
  UNCHECKED: 'unchecked',
} as const;

export const isWarning = ({ severity }: Fault): boolean => severity === 'warning';
export const textsOf = (faults: readonly Fault[]): string[] => faults.map(({ text }) => text);

/** An edit elsewhere in the file moves the lines. */
export function isSameFault(a: Fault, b: Fault): boolean {
  const unplaced = ({ text }: Fault): string => text.replace(/(:\d+)+:|\bline \d+/g, '');
  return unplaced(a) === unplaced(b);
}
