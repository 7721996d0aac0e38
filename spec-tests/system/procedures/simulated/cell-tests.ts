import { expect } from 'chai';
import { runCell, titleOf, type Cell } from './run.js';

/** Simulations run at the lowest priority. A run that is stuck ends by its virtual time. */
export const CELL_TIMEOUT_MS = 1_500_000;

export function testCells(cells: readonly Cell[]): void {
  for (const cell of cells) {
    it(titleOf(cell), async () => {
      expect((await runCell(cell)).violations).to.deep.equal([]);
    }).timeout(CELL_TIMEOUT_MS);
  }
}
