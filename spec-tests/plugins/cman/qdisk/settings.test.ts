import { expect } from 'chai';
import { readClusterDocument } from '../../../../plugins/cman/qdisk/cluster-document.js';
import { readSettings, type ClusterFacts, type Settings } from '../../../../plugins/cman/qdisk/settings.js';

const TWO: ClusterFacts = { tokenMs: 10_000, nodeVotes: [1, 1] };
const FOUR: ClusterFacts = { tokenMs: 10_000, nodeVotes: [1, 1, 1, 1] };

const read = (
  quorumd: Record<string, string> = {},
  cluster: ClusterFacts = TWO,
  heuristics: Record<string, string>[] = [],
): Settings => readSettings({ quorumd: { label: 'shop', ...quorumd }, heuristics }, cluster);

describe('qdisk: settings', () => {
  it('are the usual ones where nothing is said', () => {
    expect(read().rules).to.deep.equal({
      intervalMs: 1000,
      tko: 4,
      tkoUp: 2,
      upgradeWait: 2,
      masterWait: 3,
      votes: 1,
      minScore: 0,
      name: 'shop',
      masterWins: true,
      reboot: true,
      stopCman: false,
      ioTimeout: false,
      paranoid: false,
      allowKill: true,
      maxErrorCycles: 0,
    });
    expect(read()).to.deep.include({ scheduler: 'rr', priority: 1, statusFile: undefined, warnings: [] });
  });

  it('follow the token of the ring', () => {
    expect(read({}, { ...FOUR, tokenMs: 31_000 }).rules).to.include({ tko: 15, tkoUp: 5, masterWait: 7 });
    for (const [quorumd, tokenMs] of [
      [{}, 9000],
      [{ tko: '5' }, 10_000],
      [{ interval: '2' }, 10_000],
    ] as const) {
      expect(() => read(quorumd, { ...TWO, tokenMs })).to.throw(/raise totem.token, or lower those/);
    }
    expect(read({ tko: '2' }).warnings).to.match(/tko is 2: a disk that is slow for 2 s/);
  });

  it('give the disk as many votes as let the last node go on, if every node has one', () => {
    expect(read({}, FOUR).rules.votes).to.equal(3);
    expect(read({ votes: '0' }, FOUR).rules.votes).to.equal(0);
    const uneven = { ...TWO, nodeVotes: [1, 2] };
    expect(() => read({}, uneven)).to.throw(/set the votes/);
    expect(read({ votes: '2' }, uneven).rules.votes).to.equal(2);
  });

  it('let the master win between two nodes without heuristics only', () => {
    const ping = [{ program: 'ping -c1 gateway' }];
    expect(read({ votes: '1' }).rules.masterWins).to.equal(false);
    expect(read({ votes: '1', master_wins: '1' }).rules.masterWins).to.equal(true);
    expect(read({ master_wins: '0' }).rules.masterWins).to.equal(false);
    expect(read({}, TWO, ping).rules.masterWins).to.equal(false);
    const forced = read({ master_wins: '1' }, FOUR);
    expect(forced.rules.masterWins).to.equal(false);
    expect(forced.warnings).to.match(/master_wins is for two nodes/);
  });

  it('have heuristics know sooner than others find the node dead', () => {
    const [first, second, third] = read({}, TWO, [
      { program: 'a' },
      { program: 'b', interval: '3', tko: '2', score: '5' },
      { program: 'c', interval: '0', tko: '0', score: '0' },
    ]).heuristics;
    expect(first).to.deep.equal({ program: 'a', score: 1, intervalMs: 1000, tko: 3, longestMs: 3000 });
    expect(second).to.include({ intervalMs: 3000, tko: 2, score: 5 });
    expect(third).to.include({ intervalMs: 2000, tko: 1, score: 1 });
    const slow = { ...FOUR, tokenMs: 61_000 };
    expect(read({}, slow, [{ program: 'a' }]).heuristics[0]).to.include({ intervalMs: 3000, tko: 9 });
  });

  it('name what is wrong', () => {
    expect(() => readSettings({ quorumd: {}, heuristics: [] }, TWO)).to.throw(/no quorum disk is named/);
    expect(() => read({ interval: 'often' })).to.throw(
      'interval of quorumd is "often", and has to be a whole number from 1',
    );
    expect(() => read({ reboot: 'maybe' })).to.throw('reboot of quorumd is "maybe", and has to be 0 or 1');
    expect(() => read({ scheduler: 'fair' })).to.throw(/one of rr, fifo, other/);
    expect(() => read({}, TWO, [{ score: '1' }])).to.throw(/heuristic has no program/);
    expect(() => read({}, TWO, Array<Record<string, string>>(11).fill({ program: 'a' }))).to.throw(/the limit is 10/);
  });

  it('are found in cluster.conf', () => {
    const heuristic = ['heuristic', { program: 'ping' }, []];
    const text = JSON.stringify([
      ...['cluster', { name: 'alpha' }],
      [
        ['clusternodes', {}, [['clusternode', { name: 'n1' }, []]]],
        ['quorumd', { label: 'shop' }, [heuristic]],
      ],
    ]);
    expect(readClusterDocument(text)).to.deep.equal({ quorumd: { label: 'shop' }, heuristics: [{ program: 'ping' }] });
    expect(readClusterDocument('["cluster",{},[]]')).to.deep.equal({ quorumd: {}, heuristics: [] });
    for (const bad of ['', 'null', '["cluster"]', '["other",{},[]]', '["cluster",{},["quorumd"]]']) {
      expect(() => readClusterDocument(bad), bad).to.throw(/holds no cluster.conf/);
    }
  });
});
