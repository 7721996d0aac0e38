import { expect } from 'chai';
import { messageOf } from '../../../core/base/errors.js';
import { mutationLists } from './lists.js';
import { mutationsIn } from './mutation.js';
import { mutatedSource } from './patch.js';

describe('the mutations', () => {
  it('quote text that occurs once in its source', async () => {
    const mutations = (await Promise.all(mutationLists().map(mutationsIn))).flat();
    expect(mutations).not.to.be.empty;
    const outdated: string[] = [];
    for (const mutation of mutations) {
      try {
        mutatedSource(mutation);
      } catch (error) {
        outdated.push(messageOf(error));
      }
    }
    expect(outdated.join('\n')).to.equal('');
  });
});
