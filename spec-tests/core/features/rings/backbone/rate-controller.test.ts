import { expect } from 'chai';
import { RateController } from '../../../../../core/features/rings/backbone/congestion/rate-controller.js';

/** Whether 300 ms in which every acknowledgement shows a delay of 80 ms count as congestion. */
function isCongested(arrivalGapMs: number): boolean {
  const controller = new RateController();
  controller.measured(0, 1, 2);
  for (let now = 100; now <= 400; now += arrivalGapMs) {
    for (let packet = 0; packet < 20; packet++) controller.acknowledged(now - 80);
    controller.measured(now - 80, now, now + 1);
  }
  return controller.congestedAt > 0;
}

describe("the backbone's rate controller", () => {
  it("tells a line's queue from a receiver that waits for a CPU", () => {
    expect([isCongested(10), isCongested(100)]).to.deep.equal([true, false]);
  });
});
