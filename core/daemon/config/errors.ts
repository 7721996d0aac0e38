import type { Environment } from './environment.js';
import type { ClusterConfig, GrantFault, ResolvedName } from './model.js';
import { visible } from '../../platform/text/invisible.js';

/** Replaces a secret in messages. */
export const HIDDEN = '(not shown)';

/** A location in a configuration. Line 0 means the whole file. */
export interface Origin {
  readonly file: string;
  readonly line: number;
  /** Set for formats with several items on a line. */
  readonly column?: number;
}

/**
 * The stage that found a problem. Corosync checks in this order and exits with the code of the first failing stage: `parse` and
 * `totem` share one, `logging` and `quorum` have their own.
 */
export type ProblemStage = 'parse' | 'logging' | 'totem' | 'quorum';

const EXIT_CODES: Record<ProblemStage, number> = { parse: 8, logging: 7, totem: 8, quorum: 20 };
/** Bounds the output for a file that is not a configuration at all. */
const MAX_WARNINGS = 100;
const STAGES: readonly ProblemStage[] = ['parse', 'logging', 'totem', 'quorum'];

/** One thing wrong with a configuration. */
export interface ConfigProblem extends Place {
  readonly stage: ProblemStage;
  /** The cause and the remedy. */
  readonly text: string;
  /** A network that is not up yet would explain it. */
  readonly mayPass?: boolean;
}

/** The settings that a daemon needs in order to log and to lock its pid file. */
export type ProcessConfig = Pick<ClusterConfig, 'logging' | 'system'>;

/** A nodelist in which this host was not found. */
export interface UnmatchedNodes {
  readonly cluster: string;
  readonly nodes: readonly { readonly nodeId: number; readonly name: string | undefined }[];
  /** Numeric, of all nodes and links. */
  readonly addresses: readonly string[];
  readonly hasUnresolved: boolean;
}

/** Formats `file:line:column: key: value: text`, omitting unknown parts. Invisible and control characters are escaped. */
export function formatProblem(problem: Pick<ConfigProblem, 'origin' | 'key' | 'value' | 'text'>): string {
  const { file, line, column } = problem.origin;
  const where = [file, ...(line > 0 ? [line] : []), ...(column === undefined ? [] : [column])].join(':');
  const value = problem.value === undefined ? '' : ` "${problem.value}"`;
  const what = problem.key === '' ? '' : `${problem.key}:${value === '' ? '' : `${value}:`} `;
  return visible(`${where}: ${what}${problem.text}`);
}

/** An invalid configuration, with every problem found. The message starts with the warnings, because one of them may explain the cause. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  readonly problems: readonly ConfigProblem[];
  /** Corosync's exit code for the first failing stage: 8 main configuration, 7 logging, 20 quorum. */
  readonly exitCode: number;

  /** @param partial what could be read all the same */
  constructor(
    problems: readonly ConfigProblem[],
    warnings: readonly string[] = [],
    readonly partial?: ProcessConfig & { readonly unmatched: UnmatchedNodes | undefined },
  ) {
    super([...warnings.map((warning) => `warning: ${warning}`), ...problems.map(formatProblem)].join('\n'));
    this.problems = problems;
    const first = STAGES.find((stage) => problems.some((problem) => problem.stage === stage));
    this.exitCode = EXIT_CODES[first ?? 'parse'];
  }
}

/** The location, key and value that a message refers to. */
export interface Place {
  readonly origin: Origin;
  /** Path of the key or section, or empty for a line that is neither. */
  readonly key: string;
  /** The value as written, if there is one. */
  readonly value?: string;
  /** For `chorale doctor`: the message is about a node's address whatever its key, or about one that cuts the node off. */
  readonly code?: 'address' | 'isolating-address';
}

interface Warning {
  readonly at: Place;
  text: string;
  /** The suggested path. */
  readonly meant?: string;
  /** The warning was promoted to a problem. */
  isPromoted?: true;
}

/** Collects problems and warnings while a configuration is read. */
export class Report {
  readonly problems: ConfigProblem[] = [];
  /** @internal */
  readonly grantFaults: GrantFault[] = [];
  /** @internal */
  readonly resolvedNames: ResolvedName[] = [];
  /** Braces are unbalanced, so the section of a key cannot be trusted. */
  unbalanced = false;
  unmatched: UnmatchedNodes | undefined;
  /** The warnings about unknown keys and sections, by path. */
  readonly unknown = new Map<string, string>();
  private readonly entries: Warning[] = [];
  private readonly unusable = new Set<string>();
  private invisibleWarning: Warning | undefined;
  private moreInvisible = 0;

  get warnings(): string[] {
    return this.entries
      .filter(({ isPromoted }) => isPromoted !== true)
      .map(({ at, text }) => formatProblem({ ...at, text }));
  }

  /** The place of each of `warnings`. */
  get warningPlaces(): Map<string, Place> {
    return new Map(this.entries.map(({ at, text }) => [formatProblem({ ...at, text }), at]));
  }

  /** The warnings, truncated to a readable number. */
  get firstWarnings(): string[] {
    const { warnings } = this;
    if (warnings.length <= MAX_WARNINGS) return warnings;
    return [...warnings.slice(0, MAX_WARNINGS), `${warnings.length - MAX_WARNINGS} more warnings are omitted`];
  }

  problem(stage: ProblemStage, at: Place, text: string, mayPass = false): void {
    this.problems.push({ ...at, stage, text, ...(mayPass && { mayPass }) });
  }

  /** @internal The caller leaves the grant out. */
  grantProblem(environment: Environment, at: Place, text: string): void {
    const { key, value } = at;
    if (environment.tolerates?.(key, value) !== true) return this.problem('parse', at, text);
    this.grantFaults.push({ key, value, text: formatProblem({ ...at, text }) });
    this.warn(at, text);
  }

  /** @param meant the suggested path; if that key turns out to be missing, this warning becomes the problem */
  warn(at: Place, text: string, meant?: string): void {
    this.entries.push({ at, text, ...(meant === undefined ? {} : { meant }) });
  }

  warnOfUnknown(at: Place, text: string, meant?: string): void {
    this.warn(at, text, meant);
    this.unknown.set(at.key, formatProblem({ ...at, text }));
  }

  /** Reports an ignored invisible character. One warning covers all, because text pasted from a web page has many. */
  warnOfInvisible(at: Place, char: string): void {
    const text = `an invisible character, ${char}, is ignored here, but not by Corosync; remove it`;
    if (this.invisibleWarning === undefined) this.entries.push((this.invisibleWarning = { at, text }));
    else this.invisibleWarning.text = `${text}, and those of ${++this.moreInvisible} more lines`;
  }

  /** Marks a key whose value was already reported, so that it is not also reported as missing. */
  setUnusable(path: string): void {
    this.unusable.add(path);
  }

  /**
   * Reports a missing required key. If a warning suggested that key, the warning is promoted instead.
   * @param path the key's cmap path
   */
  missing(stage: ProblemStage, path: string, at: Place, text: string): void {
    if (!this.unusable.has(path) && !this.promoteSuggestion(stage, path)) this.problem(stage, at, text);
  }

  /** Promotes a warning that suggested this absent key to a problem, because the key's default would not be what was intended. False without one. */
  promoteSuggestion(stage: ProblemStage, path: string): boolean {
    const instead = this.entries.find(({ meant }) => meant !== undefined && `${path}.`.startsWith(`${meant}.`));
    if (instead === undefined) return false;
    if (instead.isPromoted !== true) this.problem(stage, instead.at, instead.text);
    instead.isPromoted = true;
    return true;
  }

  throwIfFailed(known?: ProcessConfig): void {
    if (this.problems.length > 0)
      throw new ConfigError(this.problems, this.firstWarnings, known && { ...known, unmatched: this.unmatched });
  }
}
