export { RINGS_SERVICE } from '../../../client/protocol/control.js';

/** Request ids; a response has the id of its request. */
export const RingsRequest = {
  /** RingsView of control.proto. */
  STATUS: 0,
} as const;
