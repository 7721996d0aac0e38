/** The promises of fencing. README.md lists the exceptions to each. */
export const Property = {
  ONE_COPY: 'fencing: one copy',
  OPEN_PORT: 'fencing: no start behind a closed port',
  NO_HEALTHY_VICTIM: 'fencing: no healthy victim',
  NO_STOPPED_VICTIM: 'fencing: no cleanly stopped victim',
  WORK_RETURNS: 'fencing: the work returns',
  OUTLASTS: 'a brief outage restarts nothing',
  RECOVERS: 'fencing: the repaired cluster recovers',
  NO_ERROR: 'fencing: no exception',
} as const;

export interface Violation {
  readonly property: (typeof Property)[keyof typeof Property];
  readonly text: string;
}
