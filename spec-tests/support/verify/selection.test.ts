import { expect } from 'chai';
import type { Unit } from '../long/runner/units.js';
import { select } from './selection.js';

const namesOf = (units: readonly Unit[]): string[] => units.map(({ name }) => name);

describe('the selection of npm run verify', () => {
  for (const [file, near, far] of [
    ['core/services/cpg/client/client.ts', 'core/services/cpg/slow-readers', 'core/services/confdb'],
    ['core/totem/srp/delivery.ts', 'system/sim/', 'core/totem/knet'],
    ['plugins/fence/power/executor.ts', 'plugins/fence/fencing', 'plugins/amf/systemd'],
    ['native/src/udp/udp.cc', 'core/totem/net/sanitizers', 'system/whole'],
    ['packaging/debian/build', 'system/install/debian', 'system/whole'],
  ] as const) {
    it(`takes the tests of ${file} from its place in the tree`, () => {
      const { related, long } = select([file]);
      const tests = [...namesOf(related), ...long].join('\n');
      expect(tests).to.include(`spec-tests/${near}`).and.not.include(`spec-tests/${far}`);
    });
  }

  it("takes the mutations of a changed file, and only its folder's tests", () => {
    const { direct, related, long } = select(['plugins/ckpt/space.ts', 'plugins/ckpt/deleted.ts']);
    expect(namesOf(direct)).to.deep.equal(['plugins/ckpt/space.ts:mutations']);
    expect(namesOf(related)).to.include('spec-tests/plugins/ais/native/ckpt.lab.ts:short');
    expect(long).to.include('spec-tests/system/interop/ais-ckpt.long.ts');
    expect(namesOf(related).filter((name) => !/ckpt|whole/.test(name))).to.deep.equal([]);
  });

  it('takes the mutations of a changed list', () => {
    const list = 'spec-tests/plugins/ckpt/ckpt.mutations.ts';
    expect(namesOf(select([list]).direct)).to.deep.equal([`${list}:mutations`]);
  });

  it('takes a changed test alone, and only names a long one', () => {
    const changed = ['programs.lab.ts', 'protos.test.ts', 'programs.sim.long.ts'].map(
      (name) => `spec-tests/system/released/${name}`,
    );
    const { direct, related, long } = select(changed);
    expect([namesOf(direct), related, long]).to.deep.equal([[`${changed[0]}:short`], [], [changed[2]]]);
  });

  for (const file of ['core/client/protocol/control.proto', 'plugins/lck/rules.ts', 'core/base/features.ts']) {
    it(`takes an upgrade for ${file}`, () => {
      expect(namesOf(select([file]).direct)).to.deep.equal(['spec-tests/system/released/rolling-upgrade.lab.ts:short']);
    });
  }
});
