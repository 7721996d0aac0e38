// @parts 2
import { expect } from 'chai';
import { LONG } from '../../support/effort.js';
import { listsAffectedBy, mutationLists } from '../../support/mutations/lists.js';
import { mutationsIn, nameOf } from '../../support/mutations/mutation.js';
import { Control, searchAll } from '../../support/mutations/search.js';

/** Seeds tried for a mutation that its own seed does not show any more. */
const MAX_SEEDS = 60;

/** CI has time only for the first mutation of these lists, whose scenarios are short. */
const SAMPLE = [
  'core/features/coordination/session',
  'core/features/rings/wide/rings',
  'core/features/satellites/slow-satellite',
  'core/host/causal',
  'core/host/identity/pin',
  'core/replication/durable/durable',
  'core/services/confdb/confdb',
  'core/totem/srp/token',
  'plugins/ais/wrap',
  'plugins/amf/stack',
  'plugins/cman/slow-disk',
  'plugins/fence/search/search',
  'plugins/rgmanager/tree',
  'system/access/access',
  'system/sim/failover',
  'system/sim/ring',
].map((name) => `spec-tests/${name}.mutations.ts`);

/** `npm run verify` asks for all mutations of a changed source or list. */
const CHANGED = process.env['CHORALE_MUTATED_FILE'];

describe('the checker', function () {
  this.timeout(1_500_000);
  const control = new Control();
  after(() => control.stop());

  const lists = CHANGED ? listsAffectedBy(CHANGED, mutationLists()) : LONG ? mutationLists() : SAMPLE;
  for (const list of lists) {
    it(`finds the mutations of ${list}`, async () => {
      const wanted = (await mutationsIn(list)).filter(({ file, index }) =>
        CHANGED ? CHANGED === file || CHANGED === list : LONG || index === 0,
      );
      const verdicts = await searchAll(wanted, { most: MAX_SEEDS, control });
      for (const { mutation, caught, runs } of verdicts)
        if (caught !== undefined && runs > 1) console.log(`${nameOf(mutation)}: change its seed to ${caught.seed}`);
      const survivors = verdicts.filter(({ caught }) => caught === undefined).map(({ mutation }) => nameOf(mutation));
      expect(survivors).to.deep.equal([]);
    });
  }
});
