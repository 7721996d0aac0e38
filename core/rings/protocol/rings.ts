/** The name clients connect to. */
export const RINGS_SERVICE = 'rings';

/** Request ids; a response has the id of its request. */
export const RingsRequest = {
  /** RingsView of control.proto. */
  STATUS: 0,
} as const;
