/** The promises of fencing. README.md lists the exceptions to each. */
export const Property = {
  ONE_COPY: 'fencing: one copy',
  OPEN_PORT: 'fencing: no start behind a closed port',
  NO_HEALTHY_VICTIM: 'fencing: no healthy victim',
  NO_STOPPED_VICTIM: 'fencing: no cleanly stopped victim',
  RIDES_OUT: 'fencing: a brief silence cuts no power',
  ENDS_ON: 'fencing: no working machine ends up off while its executor lives',
  STAYS_OFF: 'fencing: an acknowledged machine stays off',
  TWO_CUTS: 'fencing: one fault causes at most two power cuts',
  OWN_QUORUM: 'fencing: no attempt relies on the vote of another victim',
  WORK_RETURNS: 'fencing: the work returns',
  OUTLASTS: 'a brief outage restarts nothing',
  RECOVERS: 'fencing: the repaired cluster recovers',
  NO_ERROR: 'fencing: no exception',
} as const;

export interface Violation {
  readonly property: string;
  readonly text: string;
}
