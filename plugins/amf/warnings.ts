import type { LeasedQuorum } from 'chorale/sdk/engine';
import type { ApplicationHealth } from './health.js';

const MAX_NAMES = 3;

/** Warnings about quorum, and about components that keep failing, or that AMF has given up. */
export function warningsOf(applications: readonly ApplicationHealth[], quorum?: LeasedQuorum): string[] {
  const failed = applications.flatMap((one) => one.failed);
  const looping = applications.flatMap((one) => one.crashLooping);
  const warnings: string[] = [];
  if (quorum?.obstacle !== undefined) warnings.push(`AMF starts nothing on this node, because ${quorum.obstacle}`);
  if (quorum?.warning !== undefined) warnings.push(quorum.warning);
  if (failed.length > 0) {
    warnings.push(`AMF cannot start or stop ${listOf(failed)}: see the log of that node, then chorale amf repaired`);
  }
  if (looping.length > 0) warnings.push(`crash loop of ${listOf(looping)}: see its output in the log of that node`);
  return warnings;
}

function listOf(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : '';
  return `${names.slice(0, MAX_NAMES).join('; ')}${more}`;
}
