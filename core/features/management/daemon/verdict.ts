import { Source, isSameFault, isWarning, textsOf, type Fault } from '../../../daemon/config/validation/faults.js';
import type { Candidate } from '../../../daemon/config/validation/validator-process.js';
import type { Validation } from '../../../daemon/parts/validation.js';

const UNCHECKED_EDIT = 'the checks of the plugins have given no result: run "chorale doctor"';

export type Validator = Pick<Validation, 'basicFaults' | 'allFaults'>;

export interface Proposal {
  readonly stored: Candidate;
  readonly next: Candidate;
  /** Some of its settings take effect only at a start. */
  readonly needsRestart: boolean;
  /** A step of a join or a removal, whose final file gets the whole validator before the first step. */
  readonly skipsPlugins?: boolean;
}

export interface Verdict {
  /** They need `--force`. */
  readonly risks: readonly string[];
  readonly notes: readonly string[];
}

const isUnchecked = ({ source }: Fault): boolean => source === Source.UNCHECKED;
/** An agent's metadata may be wrong, so an unknown parameter is only a warning once it is in use. */
const isRisk = (fault: Fault): boolean => !isWarning(fault) || fault.code === 'unknown-parameter';

/** Rejects if the daemon would not start with a pushed file. Any other fault that the file in use has too is only a note. */
export async function judgePush(validator: Validator, proposal: Proposal): Promise<Verdict> {
  const { faults, known } = await validate(validator, proposal);
  refuse(faults.filter(({ severity }) => severity === 'fatal'));
  const isNew = (fault: Fault): boolean => isUnchecked(fault) || !known.some((one) => isSameFault(one, fault));
  const risks = faults.filter((fault) => isRisk(fault) && isNew(fault));
  const notes = faults.filter((fault) => !risks.includes(fault) && (fault.source !== Source.HOST || isNew(fault)));
  return { risks: textsOf(risks), notes: textsOf(notes) };
}

/**
 * Rejects only if a join, a removal or a recovery is shown to break something that was sound: they have no `--force`, and may be the
 * repair. Faults are compared by their source, because their texts name and count the nodes.
 */
export async function judgeEdit(validator: Validator, proposal: Proposal): Promise<Verdict> {
  const { faults, known } = await validate(validator, proposal);
  const basic = validator.basicFaults(proposal.next.config);
  const isCaused = (fault: Fault): boolean =>
    !known.some(({ source, severity }) => source === fault.source && severity === fault.severity);
  const serious = faults.filter((fault) => !isWarning(fault));
  const comparable = [...faults, ...known].some(isUnchecked) ? basic.filter((fault) => !isWarning(fault)) : serious;
  refuse(comparable.filter(isCaused));
  return { risks: [], notes: serious.map((fault) => (isUnchecked(fault) ? UNCHECKED_EDIT : fault.text)) };
}

/** The faults of the next file, and as many of those of the stored one as a comparison needs. */
async function validate(validator: Validator, { stored, next, needsRestart, skipsPlugins }: Proposal) {
  // Without plugins, a file that a reload applies in full has had its dry run in the check of that reload.
  const isBasic = skipsPlugins || (next.config.services.length === 0 && !needsRestart);
  const faultsOf = async (candidate: Candidate): Promise<Fault[]> => {
    if (isBasic) return validator.basicFaults(candidate.config);
    const all = await validator.allFaults(candidate);
    return all.some(isUnchecked) ? [...validator.basicFaults(candidate.config), ...all] : all;
  };
  const faults = await faultsOf(next);
  const needsAll = faults.some(isRisk) && !faults.some(isUnchecked);
  return { faults, known: needsAll ? await faultsOf(stored) : validator.basicFaults(stored.config) };
}

function refuse(faults: readonly Fault[]): void {
  if (faults.length > 0) throw new Error(textsOf(faults).join('\n'));
}
