/**
 * Totem as a library: `openRing` gives a program ordered messages and memberships, without a daemon or any service.
 *
 * @packageDocumentation
 */
export { openRing } from './open-ring.js';
export type { RingEvent, RingOptions, TotemRing } from './types.js';
