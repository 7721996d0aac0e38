import type { ClusterSettings } from '../interop/lab-configuration.js';
import type { Bounds } from './history.js';

/** A way to detect failures, and what the manual promises with it (docs/concepts/failure-detection.md, guarantees.md). */
export interface Mode {
  readonly settings: Pick<ClusterSettings, 'token' | 'totem'>;
  /** How long faults are made to last, at most: well beyond their detection. */
  readonly roundMs: number;
  readonly bounds: Bounds;
}

/** For events to pass from a daemon to its clients. */
const MARGIN_MS = 200;
const SHORT_TOKEN_MS = 1000;
const HOST_TIMEOUT_MS = 400;

function timeouts(token: number | 'default', tokenMs: number): Mode {
  // `consensus` is 1.2 token timeouts.
  const detectionMs = Math.round(2.2 * tokenMs);
  return {
    settings: { token },
    roundMs: 4 * detectionMs,
    bounds: {
      detectionMs,
      overlapMs: detectionMs + MARGIN_MS,
      wakingMs: 500,
      answerMs: 15_000 + 2 * detectionMs,
    },
  };
}

export function modesFor(nodes: number): Record<'timeouts' | 'leases' | 'defaults', Mode> {
  const short = timeouts(SHORT_TOKEN_MS, SHORT_TOKEN_MS);
  return {
    timeouts: short,
    leases: {
      ...short,
      settings: { ...short.settings, totem: [`host_timeout: ${HOST_TIMEOUT_MS}`] },
      bounds: { ...short.bounds, detectionMs: HOST_TIMEOUT_MS, overlapMs: MARGIN_MS },
    },
    defaults: timeouts('default', 3000 + 650 * (nodes - 2)),
  };
}
