import type { Condition } from 'chorale/sdk/engine';
import { AMF } from './conditions.js';
import type { AmfEngine } from './engine.js';
import type { ApplicationHealth } from './health.js';

const MAX_NAMES = 3;

/** Warnings about quorum, and about components that keep failing, or that AMF has given up. */
export function conditionsOf(
  applications: readonly ApplicationHealth[],
  {
    quorum,
    recordFailure,
    missingText,
    unsavedCause,
    failedLeftovers = [],
    recordedPasswords = [],
    workloadWarnings = [],
    plainName = (name) => name,
  }: Partial<AmfEngine> = {},
): Condition[] {
  const failed = applications.flatMap((one) => one.failed).map(plainName);
  const looping = applications.flatMap((one) => one.crashLooping).map(plainName);
  const warnings: Condition[] = [];
  const obstacle = quorum?.obstacle ?? recordFailure ?? missingText;
  if (obstacle !== undefined) warnings.push(AMF.raise('amf-starts-nothing', { obstacle }));
  if (unsavedCause !== undefined) warnings.push(AMF.raise('amf-change-not-stored', { cause: unsavedCause }));
  if (failed.length > 0) {
    warnings.push(AMF.raise('amf-component-failed', { components: listOf(failed) }));
  }
  if (looping.length > 0) warnings.push(AMF.raise('amf-crash-loop', { components: listOf(looping) }));
  for (const { host, components } of failedLeftovers)
    warnings.push(AMF.raise('amf-leftover-active', { components: listOf(components.map(plainName)), host }));
  const waiting = applications.flatMap((one) => one.withoutProxy);
  if (waiting.length > 0) warnings.push(AMF.raise('amf-proxy-missing', { components: listOf(waiting) }));
  if (recordedPasswords.length > 0) {
    warnings.push(AMF.raise('amf-passwords-recorded', { components: listOf(recordedPasswords) }));
  }
  return [...warnings, ...workloadWarnings];
}

/** A name has commas, and a semicolon would begin the warning's remedy. */
function listOf(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : '';
  return `${names.slice(0, MAX_NAMES).join(' and ')}${more}`;
}
