import { expect } from 'chai';
import { load } from '../daemon/config/host.js';
import { BASE, CONTAINMENT } from './containment-run.js';

describe("an application's fault", () => {
  for (const [promise, check] of Object.entries(CONTAINMENT)) it(promise, check);

  it('is not contained without a thread, of which the configuration warns', async () => {
    const { warnings } = await load(`${BASE}service {\nname: ./shop.js\nworker_thread: no\n}\n`);
    expect(warnings.join()).to.include('can stop one node after the other');
  });
});
