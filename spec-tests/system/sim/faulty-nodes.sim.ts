import { expect } from 'chai';
import { seeds } from '../../support/effort.js';
import { DIAGNOSIS_EPISODES, runDiagnosis } from './diagnosis-run.js';
import { FLAPPING_EPISODES, runFlapping } from './flapping-run.js';

for (const [title, episodes, run] of [
  ['a flapping node', FLAPPING_EPISODES, runFlapping],
  ['the diagnosis of a fault', DIAGNOSIS_EPISODES, runDiagnosis],
] as const) {
  describe(`sim: ${title}`, function () {
    this.timeout(600_000);
    const ofEachEpisode = episodes.map((_, at) => at + 1);
    for (const seed of seeds(7 * episodes.length, ofEachEpisode)) {
      it(`${episodes[(seed - 1) % episodes.length]}, seed ${seed}`, async () => {
        expect((await run(seed)).violations).to.deep.equal([]);
      });
    }
  });
}
