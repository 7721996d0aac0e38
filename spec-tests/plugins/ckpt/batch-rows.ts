import { expect } from 'chai';
import { SectionsChosen } from '../../../plugins/ckpt/index.js';
import { range } from '../../support/effort.js';
import { A1, CkptCluster, bytes, text } from './cluster.js';

/** An iteration fetches ahead, in either library. */
export function batchRows(): void {
  it('iterates over several batches, and sees what its own handle changes meanwhile', async () => {
    const all = await CkptCluster.of([1]);
    const checkpoint = await (await all.process()).open('C', { ...A1, maxSections: 100 });
    const ids = range(100, 100).map(String);
    await all.settled(Promise.all(ids.map((sectionId) => checkpoint.sectionCreate({ sectionId }))));
    expect(await all.ids(checkpoint)).to.deep.equal(ids);
    const iteration = await all.settled(checkpoint.sectionIterationInitialize(SectionsChosen.ANY));
    const seen: string[] = [];
    const iterate = async (): Promise<void> => {
      for await (const { sectionId, sectionSize } of iteration) {
        seen.push(`${text(sectionId)}:${sectionSize}`);
        if (text(sectionId) === '110') await checkpoint.sectionDelete('111');
        if (text(sectionId) === '120') await checkpoint.sectionOverwrite('122', bytes('four'));
      }
    };
    await all.settled(iterate());
    expect(seen).to.deep.equal(ids.filter((id) => id !== '111').map((id) => `${id}:${id === '122' ? 4 : 0}`));
  });
}
