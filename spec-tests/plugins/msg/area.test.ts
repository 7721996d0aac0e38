import { expect } from 'chai';
import { finishSteps } from 'chorale/sdk/engine';
import { Random } from '../../../core/sdk/testing/random.js';
import { Area, bySequence, compareAreas, idOf, interleave, type Message } from '../../../plugins/msg/area.js';

function messageAt(sequence: number): Message {
  const data = new Uint8Array(sequence % 97 === 0 ? 3000 : sequence % 40).fill(sequence);
  const content = { type: sequence, version: 1, priority: 2, senderName: new Uint8Array([65]), data };
  const [owner, call] = [`1.7.${sequence % 3}`, Math.floor(sequence / 3)];
  return { content, owner, call, sequence, time: 5n, senderId: 0n, redelivered: sequence % 5 === 0 };
}

function areaOf(sequences: readonly number[]): Area {
  const area = new Area();
  for (const sequence of sequences) area.push(messageAt(sequence));
  return area;
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);
const sequencesOf = (area: Area): number[] => [...area].map(({ sequence }) => sequence);

describe('a long priority area', () => {
  it('behaves like a sorted array', () => {
    const random = new Random(1, 'area');
    const area = new Area();
    let model: Message[] = [];
    let last = 0;
    for (let round = 0; round < 40; round++) {
      for (let count = random.between(0, 1200); count > 0; count--) {
        model.push(messageAt((last += random.between(1, 3))));
        area.push(model.at(-1)!);
      }
      const returned = upTo(random.between(1, 50)).map(() => messageAt(random.between(1, last)));
      const united = new Map([...model, ...returned].map((message) => [idOf(message), message]));
      expect(area.insert(returned)).to.equal(united.size > model.length);
      expect(area.insert(returned)).to.equal(false);
      model = [...united.values()].sort(bySequence);
      expect([area.first, area.last]).to.deep.equal([model[0], model.at(-1)]);
      const taken = model.splice(0, round % 10 === 9 ? Infinity : random.between(0, 600));
      const shifted = taken.map(() => area.shift()!);
      expect(shifted.map(idOf).join()).to.equal(taken.map(idOf).join());
      expect(shifted.slice(-20)).to.deep.equal(taken.slice(-20));
      expect(area.length).to.equal(model.length);
      expect(area.used).to.equal(model.reduce((sum, { content }) => sum + content.data.length, 0));
    }
  });

  it('is split into common and other messages, and put together again', () => {
    const all = upTo(6000);
    const copies = [all.filter((n) => n > 100 && n % 7 !== 0), all.filter((n) => n < 5000)];
    const { alike, others } = finishSteps(compareAreas(copies.map(areaOf)));
    const isCommon = (n: number): boolean => n > 100 && n % 7 !== 0 && n < 5000;
    expect(sequencesOf(alike)).to.deep.equal(all.filter(isCommon));
    expect(others.map(sequencesOf)).to.deep.equal(copies.map((copy) => copy.filter((n) => !isCommon(n))));
    const united = finishSteps(interleave([alike, ...others]));
    expect(sequencesOf(united)).to.deep.equal(all.filter((n) => n < 5000 || n % 7 !== 0));
  });
});
