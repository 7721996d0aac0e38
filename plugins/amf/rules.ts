import type { Rules } from 'chorale/sdk/engine';

/** The first generation of each rule. Beside an earlier release, all nodes keep its rules, so that their models stay the same. */
export const SINCE = {
  // Release 0.3
  /** All members parse a configuration on a worker thread before it is used. */
  checkedLoads: 1,
  /** The work of a lost node waits for the fence service. */
  fencing: 1,
  /** A lock is accepted while an SU starts, and cancels a start that waits for its backoff. */
  locksCancelStarts: 1,
  /** A program without callbacks keeps its assignment while it starts. */
  activeFromStart: 1,
  /** A proxy registers a non-pre-instantiable component once, and is asked to start and end it. */
  proxiedStarts: 1,
  /** A component can ask for callbacks that name each CSI, as those of openais do. */
  namedWork: 1,

  // Release 0.4.0
  /** Nodes report what they may have active outside their assignments, and SGs wait for it. */
  leftovers: 2,
  /** The cleanup before a first start can show that a node cannot run a component. */
  eligibility: 2,
  /** A proxy may be in another application, and needs no proxy CSI. */
  proxiesAnywhere: 2,

  // Release 0.5.0
  /** Departing nodes hand their work over. */
  handovers: 3,
  /** Dependents stop before their sponsors, and higher levels before lower ones. */
  orderedStops: 3,
  /** The state is sent in short records. */
  shortRecords: 3,
  /** The members keep a definition, and store it. */
  storedDefinition: 4,
  /** The resources that a load adds are probed before they start. */
  probesAfterLoad: 4,
  /** A changed resource stops by its old definition before the new one is used. */
  stopsBeforeChange: 4,
  /** Agents get the timeouts that their metadata advises. */
  advisedTimeouts: 4,
  /** An SU that has failed to start or stop is tried again, and its SG keeps the last error. */
  retries: 4,
  /** The levels above a failed resource stop before its cleanup. */
  stopsAboveFailure: 4,

  // After release 0.5.0
  /** SGs of agents recover by the policy of `core/supervision`, and can be frozen. The members share a history. */
  commonPolicy: 5,
  /** With fencing, an application outlasts a brief loss of quorum. */
  retention: 5,
  /** A change by `add` or `set` starts on one node, and is rolled back if that fails. */
  trials: 5,
  /** Before a first start, the members without an SU of the SG probe its resources too. */
  probesEverywhere: 5,
  /** An SG keeps away from the applications in its `apartFrom`. */
  apart: 5,
  /** In an `amf` section, a parameter or variable may be called `name`. */
  parametersCalledName: 5,
} as const;

export type AmfRules = Rules<keyof typeof SINCE>;

/** For a model that no other node shares. */
export const ALL_RULES: AmfRules = { has: () => true };
