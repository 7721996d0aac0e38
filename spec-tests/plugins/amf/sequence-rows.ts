import { expect } from 'chai';
import { AdminOperation } from '../../../plugins/amf/states.js';
import { World, range } from './model/world.js';
import type { ConformanceTable } from '../ais/rows.js';

/** A step in which nothing but these happens. */
const INSTANCES = ['S1', 'S2', 'S3', 'S4'];
const U1 = 'safSu=U1,safSg=G,safApp=A';
const S1 = 'safSi=S1,safApp=A';

/** `count` units of a model; the first steps, which give the work, are over. */
function running(model: string, count: number, instances: number, more: object = {}, components?: string[]): World {
  const world = new World(model, count, INSTANCES.slice(0, instances), more, components);
  world.nodes(...range(count));
  world.steps();
  return world;
}

const twoN = (components?: string[]): World => running('2n', 3, 2, {}, components);
const nPlusM = (count: number, group = {}): World =>
  running('nplusm', count, 4, { group: { active: 2, standby: 1, maxActive: 2, maxStandby: 4, ...group } });
const nWay = (group = {}): World =>
  running('nway', 3, 3, { group: { maxActive: 2, maxStandby: 4, ...group }, everyInstance: { standby: 2 } });

/** Each instance is given by a call of its own. */
function each(component: string, state: string, instances: string, more: string): string {
  return instances
    .split(' ')
    .map((instance) => `${component} ${state} ${instance} (ADD_ONE, ${more})`)
    .join(', ');
}

/** Rows of the table "Sequences by redundancy model", by their ids: what is done in which order. */
const SEQUENCES: readonly (readonly [id: string, title: string, run: () => string[], steps: string[]])[] = [
  [
    'AMF-SEQ-01',
    '2N starts',
    () => {
      const world = new World('2n', 3, ['S1', 'S2']);
      world.nodes(1, 2, 3);
      return world.steps().slice(1);
    },
    [each('c1', 'ACTIVE', 'S1 S2', 'NEW_ASSIGN'), each('c2', 'STANDBY', 'S1 S2', 'c1, rank 1')],
  ],
  [
    'AMF-SEQ-02',
    '2N: the active component fails over',
    () => after(twoN(), (world) => world.error('c1')),
    [
      'CLEANUP c1',
      'INSTANTIATE c1, c2 ACTIVE S1 S2 (TARGET_ALL, NOT_QUIESCED, c1)',
      each('c3', 'STANDBY', 'S1 S2', 'c2, rank 1'),
    ],
  ],
  [
    'AMF-SEQ-03',
    '2N: the same beside a healthy component',
    () => after(twoN(['c', 'd']), (world) => world.error('c1')),
    [
      'CLEANUP c1',
      'd1 QUIESCED S1 S2 (TARGET_ALL)',
      'c2 ACTIVE S1 S2 (TARGET_ALL, NOT_QUIESCED, c1), d2 ACTIVE S1 S2 (TARGET_ALL, QUIESCED, d1)',
      'd1 REMOVE S1 S2 (TARGET_ALL)',
      `INSTANTIATE c1, ${each('c3', 'STANDBY', 'S1 S2', 'c2, rank 1')}, ${each('d3', 'STANDBY', 'S1 S2', 'd2, rank 1')}`,
    ],
  ],
  [
    'AMF-SEQ-04',
    '2N: the active node leaves, and returns',
    () => [...after(twoN(), (world) => world.nodes(2, 3)), 'returns', ...after(twoN(), away1)],
    [
      'c2 ACTIVE S1 S2 (TARGET_ALL, NOT_QUIESCED, c1)',
      each('c3', 'STANDBY', 'S1 S2', 'c2, rank 1'),
      'returns',
      'INSTANTIATE c1',
    ],
  ],
  [
    'AMF-SEQ-05',
    '2N: the standby fails',
    () => after(twoN(), (world) => world.error('c2')),
    ['CLEANUP c2', `INSTANTIATE c2, ${each('c3', 'STANDBY', 'S1 S2', 'c1, rank 1')}`],
  ],
  [
    'AMF-SEQ-06',
    '2N: the nodes of active and standby leave together',
    () => after(twoN(), (world) => world.nodes(3)),
    [each('c3', 'ACTIVE', 'S1 S2', 'NEW_ASSIGN')],
  ],
  [
    'AMF-SEQ-07',
    '2N: the standby refuses to take over',
    () =>
      after(twoN(), (world) => {
        world.refused.add('c2 ACTIVE S1 S2');
        world.error('c1');
      }),
    [
      'CLEANUP c1',
      'INSTANTIATE c1, c2 ACTIVE S1 S2 (TARGET_ALL, NOT_QUIESCED, c1)',
      'CLEANUP c2',
      `INSTANTIATE c2, ${each('c3', 'ACTIVE', 'S1 S2', 'NEW_ASSIGN')}`,
      each('c1', 'STANDBY', 'S1 S2', 'c3, rank 1'),
    ],
  ],
  [
    'AMF-SEQ-08',
    '2N: the active unit is locked',
    () => after(twoN(), (world) => world.administer(AdminOperation.LOCK, U1)),
    [
      'c1 QUIESCED S1 S2 (TARGET_ALL)',
      'c2 ACTIVE S1 S2 (TARGET_ALL, QUIESCED, c1)',
      'c1 REMOVE S1 S2 (TARGET_ALL)',
      each('c3', 'STANDBY', 'S1 S2', 'c2, rank 1'),
    ],
  ],
  [
    'AMF-SEQ-09',
    '2N: active and standby are exchanged',
    () => after(twoN(), (world) => world.administer(AdminOperation.SI_SWAP, S1)),
    [
      'c1 QUIESCED S1 S2 (TARGET_ALL)',
      'c2 ACTIVE S1 S2 (TARGET_ALL, QUIESCED, c1)',
      'c1 STANDBY S1 S2 (TARGET_ALL, c2, rank 1)',
    ],
  ],
  [
    'AMF-SEQ-10',
    '2N: one instance is locked',
    () => after(twoN(), (world) => world.administer(AdminOperation.LOCK, S1)),
    ['c1 QUIESCED S1 (TARGET_ONE)', 'c1 REMOVE S1 (TARGET_ONE), c2 REMOVE S1 (TARGET_ONE)'],
  ],
  [
    'AMF-SEQ-11',
    'N+M starts',
    () => {
      const group = { active: 2, standby: 1, maxActive: 2, maxStandby: 4 };
      const world = new World('nplusm', 4, INSTANCES, { group });
      world.nodes(1, 2, 3, 4);
      return world.steps().slice(1);
    },
    [
      `${each('c1', 'ACTIVE', 'S1 S2', 'NEW_ASSIGN')}, ${each('c2', 'ACTIVE', 'S3 S4', 'NEW_ASSIGN')}`,
      `${each('c3', 'STANDBY', 'S1 S2', 'c1, rank 1')}, ${each('c3', 'STANDBY', 'S3 S4', 'c2, rank 1')}`,
    ],
  ],
  [
    'AMF-SEQ-12',
    'N+M: an active unit fails',
    () => after(nPlusM(4), (world) => world.error('c1')),
    [
      'CLEANUP c1',
      'INSTANTIATE c1, c3 REMOVE S3 (TARGET_ONE), c3 REMOVE S4 (TARGET_ONE)',
      'c3 ACTIVE S1 S2 (TARGET_ALL, NOT_QUIESCED, c1)',
      `${each('c4', 'STANDBY', 'S1 S2', 'c3, rank 1')}, ${each('c4', 'STANDBY', 'S3 S4', 'c2, rank 1')}`,
    ],
  ],
  [
    'AMF-SEQ-13',
    'N+M: the same without a spare',
    () => after(nPlusM(3), (world) => world.error('c1')),
    [
      'CLEANUP c1',
      'INSTANTIATE c1, c3 REMOVE S3 (TARGET_ONE), c3 REMOVE S4 (TARGET_ONE)',
      'c3 ACTIVE S1 S2 (TARGET_ALL, NOT_QUIESCED, c1)',
      `${each('c1', 'STANDBY', 'S1 S2', 'c3, rank 1')}, ${each('c1', 'STANDBY', 'S3 S4', 'c2, rank 1')}`,
    ],
  ],
  [
    'AMF-SEQ-14',
    'N+M: the standby unit fails',
    () => after(nPlusM(4), (world) => world.error('c3')),
    [
      'CLEANUP c3',
      `INSTANTIATE c3, ${each('c4', 'STANDBY', 'S1 S2', 'c1, rank 1')}, ${each('c4', 'STANDBY', 'S3 S4', 'c2, rank 1')}`,
    ],
  ],
  [
    'AMF-SEQ-15',
    'N+M: two standby units, one for each active one',
    () => after(nPlusM(4, { standby: 2, maxStandby: 2 }), (world) => world.error('c1')),
    [
      'CLEANUP c1',
      'INSTANTIATE c1, c3 ACTIVE S1 S2 (TARGET_ALL, NOT_QUIESCED, c1)',
      each('c1', 'STANDBY', 'S1 S2', 'c3, rank 1'),
    ],
  ],
  [
    'AMF-SEQ-16',
    'N-way starts',
    () => {
      const more = { group: { maxActive: 2, maxStandby: 4 }, everyInstance: { standby: 2 } };
      const world = new World('nway', 3, INSTANCES.slice(0, 3), more);
      world.nodes(1, 2, 3);
      return world.steps().slice(1);
    },
    [
      range(3)
        .map((i) => each(`c${i}`, 'ACTIVE', `S${i}`, 'NEW_ASSIGN'))
        .join(', '),
      [
        each('c1', 'STANDBY', 'S2', 'c2, rank 1'),
        each('c1', 'STANDBY', 'S3', 'c3, rank 1'),
        each('c2', 'STANDBY', 'S1', 'c1, rank 1'),
        each('c2', 'STANDBY', 'S3', 'c3, rank 2'),
        each('c3', 'STANDBY', 'S1', 'c1, rank 2'),
        each('c3', 'STANDBY', 'S2', 'c2, rank 2'),
      ].join(', '),
    ],
  ],
  [
    'AMF-SEQ-17',
    'N-way: a unit fails, and is repaired',
    () => after(nWay(), (world) => world.error('c1')),
    [
      'CLEANUP c1',
      'INSTANTIATE c1, c2 ACTIVE S1 (TARGET_ONE, NOT_QUIESCED, c1)',
      `${each('c1', 'STANDBY', 'S1 S2', 'c2, rank 2')}, ${each('c1', 'STANDBY', 'S3', 'c3, rank 2')}`,
    ],
  ],
  [
    'AMF-SEQ-18',
    'N-way: nobody has room for what a unit did that fails',
    () => after(nWay({ maxActive: 1 }), (world) => world.error('c1')).slice(0, 3),
    [
      'CLEANUP c1',
      'INSTANTIATE c1, c2 REMOVE S1 (TARGET_ONE), c3 REMOVE S1 (TARGET_ONE)',
      each('c1', 'ACTIVE', 'S1', 'NEW_ASSIGN'),
    ],
  ],
  [
    'AMF-SEQ-19',
    'N-way active starts',
    () => {
      const more = { group: { maxActive: 2 }, everyInstance: { active: 3 } };
      const world = new World('nwayactive', 4, ['S1', 'S2'], more);
      world.nodes(1, 2, 3, 4);
      return world.steps().slice(1);
    },
    [
      [
        each('c1', 'ACTIVE', 'S1 S2', 'NEW_ASSIGN'),
        each('c2', 'ACTIVE', 'S1 S2', 'NEW_ASSIGN'),
        each('c3', 'ACTIVE', 'S1', 'NEW_ASSIGN'),
        each('c4', 'ACTIVE', 'S2', 'NEW_ASSIGN'),
      ].join(', '),
    ],
  ],
  [
    'AMF-SEQ-20',
    'N-way active: one unit fails, then another',
    () => {
      const more = { group: { maxActive: 2, autoRepair: false }, everyInstance: { active: 3 } };
      const world = running('nwayactive', 4, 2, more);
      return [...after(world, () => world.error('c1')), ...after(world, () => world.error('c2'))];
    },
    [
      'CLEANUP c1',
      `${each('c3', 'ACTIVE', 'S2', 'STILL_ACTIVE, c2')}, ${each('c4', 'ACTIVE', 'S1', 'STILL_ACTIVE, c2')}`,
      'CLEANUP c2',
    ],
  ],
  [
    'AMF-SEQ-21',
    'no redundancy: a spare does the work of one that fails, and the repaired one is the next spare',
    () => {
      const world = running('noredundancy', 3, 2);
      return [...after(world, () => world.error('c1')), ...after(world, () => world.error('c2'))];
    },
    [
      'CLEANUP c1',
      `INSTANTIATE c1, ${each('c3', 'ACTIVE', 'S1', 'NEW_ASSIGN')}`,
      'CLEANUP c2',
      `INSTANTIATE c2, ${each('c1', 'ACTIVE', 'S2', 'NEW_ASSIGN')}`,
    ],
  ],
  [
    'AMF-SEQ-22',
    'no redundancy, and no spare',
    () => after(running('noredundancy', 2, 2), (world) => world.error('c1')),
    ['CLEANUP c1', 'INSTANTIATE c1', each('c1', 'ACTIVE', 'S1', 'NEW_ASSIGN')],
  ],
];

function after(world: World, happens: (world: World) => void): string[] {
  happens(world);
  return world.steps();
}

function away1(world: World): void {
  world.nodes(2, 3);
  world.steps();
  world.nodes(1, 2, 3);
}

/** Who is told what in which order. */
export function sequenceRows(table: ConformanceTable): void {
  for (const [id, title, run, steps] of SEQUENCES) {
    table.row(id, title, () => {
      expect(run()).to.deep.equal(steps);
    });
  }
}
