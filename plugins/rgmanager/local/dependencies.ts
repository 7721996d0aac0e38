import type { Clock, Logger } from 'chorale/sdk/engine';
import type { Cluster } from '../model/cluster.js';
import type { LocalRunner } from '../node/runner.js';
import type { Configurations } from './configurations.js';
import type { Holdings } from './holdings.js';

/** The dependencies that the parts of the executor share. */
export interface Dependencies {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly configurations: Configurations;
  readonly holdings: Holdings;
  readonly runner: LocalRunner;
  cluster(): Cluster;
  changed(): void;
}
