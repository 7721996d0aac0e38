import type { ServiceRunResult } from '../../sim/cluster-run.js';
import { Property } from './properties.js';
import { RULES } from './rules.js';
import { runCell, type Cell } from './run.js';
import { DRAINS_WITH_A_FAULT, SCENARIOS } from './scenarios.js';

export function cellOf(scenario: string, size: number, rule: string, options: Partial<Cell> = {}): Cell {
  return {
    scenario: [...SCENARIOS, DRAINS_WITH_A_FAULT].find(({ name }) => name === scenario)!,
    rule: RULES.find(({ name }) => name === rule)!,
    size,
    slow: 'map',
    hasFencing: false,
    isAsInit: false,
    seed: 1,
    ...options,
  };
}

export interface KnownFault {
  readonly cell: Cell;
  readonly property: string;
}

/** Faults of planned work, each with a cell that shows it. The mutation that causes one runs that cell. */
export const KNOWN_FAULTS = {
  'a join and a removal leave an empty cluster': {
    cell: cellOf('move to new hosts', 1, 'plain votes'),
    property: Property.DURABLE,
  },
  'a removal stops the quorum device': {
    cell: cellOf('replace a failed node', 2, 'ffsplit'),
    property: Property.COMPLETES,
  },
  'a removal leaves the node in the fencing section': {
    cell: cellOf('remove a node', 3, 'plain votes', { hasFencing: true }),
    property: Property.COMPLETES,
  },
  'the next disk is replaced during a catch-up': {
    cell: cellOf('replace each disk', 3, 'plain votes'),
    property: Property.DELAY,
  },
  'the only voter stops during a catch-up': {
    cell: cellOf('rolling restart without drain', 2, 'ffsplit'),
    property: Property.DELAY,
  },
  'two voters that stop rely on each other': {
    cell: cellOf('stop two nodes at once', 3, 'lms'),
    property: Property.COMPLETES,
  },
  'full disks cost the tie vote': {
    cell: cellOf('a node fails after all disks were full', 2, 'ffsplit'),
    property: Property.COMPLETES,
  },
  'a node without quorum becomes the only voter': {
    cell: cellOf('stop all in turn, and start all but the last', 4, 'auto_tie_breaker'),
    property: Property.COMPLETES,
  },
  'a returning node costs the last one its lock': {
    cell: cellOf('shrink to one node, and grow again', 3, 'lms'),
    property: Property.KEEPS_LOCK,
  },
  'a rolling restart deletes a checkpoint': {
    cell: cellOf('rolling restart without drain', 2, 'ffsplit', { slow: 'checkpoint' }),
    property: Property.MEMORY,
  },
  'two scripts both get a yes': {
    cell: cellOf('drain of all nodes at once, with slow shutdowns', 3, 'plain votes'),
    property: Property.DELAY,
  },
  'a stop kills the components': {
    cell: cellOf('stop and start all', 2, 'plain votes'),
    property: Property.NOT_KILLED,
  },
} satisfies Record<string, KnownFault>;

export type FaultName = keyof typeof KNOWN_FAULTS;

export function runKnownFault(name: string, seed: number): Promise<ServiceRunResult> {
  return runCell({ ...KNOWN_FAULTS[name as FaultName].cell, seed });
}
