import type { AmfEngine } from './engine.js';
import type { ApplicationHealth } from './health.js';

const MAX_NAMES = 3;

/** Warnings about quorum, and about components that keep failing, or that AMF has given up. */
export function warningsOf(
  applications: readonly ApplicationHealth[],
  { quorum, recordFailure, unsavedCause, failedLeftovers = [], recordedPasswords = [] }: Partial<AmfEngine> = {},
): string[] {
  const failed = applications.flatMap((one) => one.failed);
  const looping = applications.flatMap((one) => one.crashLooping);
  const warnings: string[] = [];
  const obstacle = quorum?.obstacle ?? recordFailure;
  if (obstacle !== undefined) warnings.push(`AMF starts nothing on this node, because ${obstacle}`);
  if (quorum?.warning !== undefined) warnings.push(quorum.warning);
  if (unsavedCause !== undefined)
    warnings.push(`a change of AMF is not stored, and would be lost if all nodes stopped: ${unsavedCause}`);
  if (failed.length > 0) {
    warnings.push(`AMF cannot start or stop ${listOf(failed)}: see the log of that node, then chorale amf repaired`);
  }
  if (looping.length > 0) warnings.push(`crash loop of ${listOf(looping)}: see its output in the log of that node`);
  for (const { host, components } of failedLeftovers)
    warnings.push(
      `${listOf(components)} may still be active on ${host}: stop it by hand, or run chorale fence node ${host}`,
    );
  const waiting = applications.flatMap((one) => one.withoutProxy);
  if (waiting.length > 0)
    warnings.push(`AMF has no proxy for ${listOf(waiting)}: start the proxy, or correct proxyWork`);
  if (recordedPasswords.length > 0) {
    const remedy = 'remove system.flight_recorder, or keep them in separate files';
    warnings.push(`the flight recording has the passwords of ${listOf(recordedPasswords)}: ${remedy}`);
  }
  return warnings;
}

/** A name has commas, and a semicolon would begin the warning's remedy. */
function listOf(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : '';
  return `${names.slice(0, MAX_NAMES).join(' and ')}${more}`;
}
