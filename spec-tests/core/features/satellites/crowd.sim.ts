import { expect } from 'chai';
import { sodiumCipher } from '../../../../core/platform/sodium-cipher.js';
import { times } from '../../../support/effort.js';
import { SatelliteCluster } from './cluster.js';
import { Member } from './member.js';
import { PORT, hostOf } from './world.js';

const COUNT = times(240);
const ROUNDS = 6;

describe('satellites: many', function () {
  this.timeout(600_000);

  it(`${COUNT} in one group go through the same, while each parent is killed and started again`, async () => {
    const around = new SatelliteCluster();
    const { cluster } = around;
    await around.formed();
    const satellites = Array.from({ length: COUNT }, (_, i) => around.satellite(1001 + i));
    await cluster.run(3000);
    const near = await Member.on(cluster, 1, 10);
    const far = satellites.map((satellite, i) => new Member(`${1001 + i}.1`, satellite.program()));
    const all = [near, ...far];
    const joined = Promise.all(all.map(({ client }) => client.join('crowd')));
    await cluster.run(3000);
    await joined;
    const before = all.map(({ changes }) => changes.length);
    for (let round = 0; round < ROUNDS; round++) {
      const parent = round % 2 === 0 ? 2 : 3;
      for (const member of all) member.say(`${member.name} ${round}`);
      await cluster.run(5);
      cluster.crash(parent);
      await cluster.run(3000);
      cluster.start(parent);
      await cluster.formed(1, 2, 3);
      await cluster.run(1000);
    }
    await cluster.run(3000);
    expect(near.heard).to.have.length(ROUNDS * all.length);
    for (const [i, member] of all.entries()) {
      const differs = member.heard.findIndex((line, at) => line !== near.heard[at]);
      expect([member.heard.length, differs, member.ended], member.name).to.deep.equal([
        near.heard.length,
        -1,
        undefined,
      ]);
      expect(member.changes.slice(before[i]), member.name).to.deep.equal([]);
    }
  });

  it('in the same groups get what is sealed once, and others theirs, on the links that they have', async () => {
    const around = new SatelliteCluster();
    const { cluster } = around;
    await around.formed();
    const parents = () => [{ host: hostOf(1), port: PORT }];
    const satellites = Array.from({ length: 40 }, (_, i) =>
      around.satellite(1001 + i, { parents, prefers: () => true }),
    );
    await cluster.run(3000);
    const near = [await Member.on(cluster, 1, 10), await Member.on(cluster, 2, 20)];
    const all = [...near, ...satellites.map((satellite, i) => new Member(`${1001 + i}.1`, satellite.program()))];
    const joined = Promise.all(all.map(({ client }, i) => client.join(`group ${i % 2}`)));
    await cluster.run(3000);
    await joined;
    const links = satellites.map(({ satellite }) => satellite['link']);
    const long = 'x'.repeat(10_000);
    const { encrypt } = sodiumCipher;
    let encrypted = 0;
    sodiumCipher.encrypt = (key, count, head, message) => {
      if (message.length > long.length) encrypted++;
      return encrypt(key, count, head, message);
    };
    try {
      for (let round = 0; round < ROUNDS; round++) {
        for (const member of near) member.say(`${member.name} ${round} ${long}`);
        await cluster.run(700);
      }
    } finally {
      sodiumCipher.encrypt = encrypt;
    }
    for (const { heard } of near) expect(heard).to.have.length(ROUNDS);
    for (const [i, { heard, name }] of all.entries()) expect(heard, name).to.deep.equal(near[i % 2]!.heard);
    expect(satellites.every(({ satellite }, i) => satellite['link'] === links[i])).to.equal(true);
    expect(encrypted / ROUNDS).to.be.within(2, satellites.length / 3);
  });
});
