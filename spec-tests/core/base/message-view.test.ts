import { expect } from 'chai';
import { MalformedMessage, MessageView } from '../../../core/base/message-view.js';

describe('message view', () => {
  const bytes = Uint8Array.from({ length: 1000 }, (_, i) => i * 7);

  it('gives a piece of any length, from any place', () => {
    const view = MessageView.over(bytes);
    for (let length = 0; length < 300; length++) {
      for (const at of [0, 1, 6, 700]) {
        expect(view.piece(at, length), `${length} at ${at}`).to.deep.equal(bytes.slice(at, at + length));
      }
    }
  });

  it('makes no new array for short pieces', () => {
    const view = MessageView.over(bytes);
    expect(view.piece(0, 64)).to.equal(view.piece(500, 64));
  });

  it('gives nothing from outside the message', () => {
    const view = MessageView.over(bytes);
    for (const [at, length] of [
      [999, 2],
      [0, 1001],
      [-1, 4],
      [4, -1],
    ] as const) {
      expect(() => view.piece(at, length)).to.throw(MalformedMessage);
    }
  });
});
