/** The differences of flight recordings before 0.7.0. They still print, but replay only until the first difference. */

/** The records of 0.2, which probed hosts. No other record may get their numbers. */
export const RETIRED_TAGS = {
  /** An input: a probed host has not answered. One number. */
  DISTURBED: 16,
  /** How many probed hosts have answered, then two numbers for each. */
  ANSWERS: 41,
} as const;

/** The parts that the daemon has gained, as a recording's header names them. A replay leaves out those that are missing. */
export interface GainedParts {
  /** The capability `peerStates`. */
  readonly asksPeers?: true;
  /** The maintenance service of a ring node, from 0.5.0 on. */
  readonly hasMaintenance?: true;
  /** The confdb service, from 0.7.0 on. */
  readonly hasConfdb?: true;
}

export const ALL_GAINED_PARTS: Required<GainedParts> = { asksPeers: true, hasMaintenance: true, hasConfdb: true };

/** Replays the commands that no daemon records any more. In a graceful shutdown up to 0.4.0, each service prepared on its own. */
export function retiredCommands(
  services: () => readonly { prepareStop(done: () => void): void }[],
): Record<string, () => void> {
  return { prepareStop: () => services().forEach((service) => service.prepareStop(() => undefined)) };
}
