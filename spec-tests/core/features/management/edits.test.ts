import { expect } from 'chai';
import { messageOf } from '../../../../core/base/errors.js';
import { ConfigText } from '../../../../core/daemon/config/config-text.js';
import { editNodelist } from '../../../../core/features/management/daemon/edits.js';
import { ChangeKind, type Change } from '../../../../core/features/management/engine/messages.proto.js';
import { changeOf } from '../../../../core/features/management/engine/rules.js';
import { nodeReferences } from '../../../../plugins/amf/configuration/node-references.js';
import { load } from '../../daemon/config/host.js';

const { ADD, PROMOTE, DEMOTE, DELETE } = ChangeKind;

/** Semicolons separate the lines. */
function fileOf(size: number, quorum = '', rest = ''): ConfigText {
  const nodes = [1, 2, 3].slice(0, size).map((id) => `node { name: n${id}; nodeid: ${id}; ring0_addr: 10.0.0.${id} }`);
  const text = `totem { version: 2; cluster_name: c } nodelist { ${nodes.join(' ')} }
    quorum { provider: corosync_votequorum; ${quorum} } ${rest}`;
  return new ConfigText(Buffer.from(text.replaceAll('{', '{;').replaceAll('}', ';};').replaceAll(';', '\n')), 'file');
}

const configOf = async ({ bytes }: ConfigText) =>
  (await load(`${bytes}`, { hostname: 'n1', local: ['10.0.0.1'] })).config;

/** Changes node 3. Every step must give a valid file. */
async function edited(text: ConfigText, kinds: ChangeKind[], fields: Partial<Change> = {}): Promise<string> {
  for (const kind of kinds) {
    const change = changeOf({ kind, nodeId: 3, name: 'n3', addresses: ['10.0.0.3'], ...fields });
    editNodelist(text, change, await configOf(text), [nodeReferences]);
    const { nodes, quorum } = await configOf(text);
    if (quorum.device.canOperate) for (const { votes } of nodes) expect(votes).to.equal(1);
  }
  return text.settings;
}

const device = (net: string, votes = ''): string => `device { model: net; ${votes}; net { ${net} } }`;
const FFSPLIT = device('algorithm: ffsplit', 'votes: 1');

describe('management: the edits of a join and a removal', () => {
  for (const [two, three = two] of [
    [FFSPLIT],
    [device('algorithm: lms')],
    [device('algorithm: lms', 'votes: 1'), device('algorithm: lms', 'votes: 2')],
    ['expected_votes: 2', 'expected_votes: 3'],
    [`expected_votes: 3; ${FFSPLIT}`, `expected_votes: 4; ${FFSPLIT}`],
  ]) {
    it(`go from two nodes to three and back with ${two}`, async () => {
      expect(await edited(fileOf(2, two), [ADD, PROMOTE])).to.equal(fileOf(3, three).settings);
      expect(await edited(fileOf(3, three), [DEMOTE, DELETE])).to.equal(fileOf(2, two).settings);
    });
  }

  it('refuse expected votes that are not the sum', async () => {
    expect(await edited(fileOf(3, 'expected_votes: 5'), [DEMOTE]).catch(messageOf)).to.include('delete that line');
  });

  for (const [before, after] of [
    ['auto_tie_breaker: 1; auto_tie_breaker_node: 3 2', 'auto_tie_breaker: 1; auto_tie_breaker_node: 2'],
    ['auto_tie_breaker: 1; auto_tie_breaker_node: 3', 'auto_tie_breaker: 1'],
    [device('algorithm: ffsplit; tie_breaker: 3', 'votes: 1'), FFSPLIT],
  ]) {
    it(`take the node out of ${before}`, async () =>
      expect(await edited(fileOf(3, before), [DEMOTE, DELETE])).to.equal(fileOf(2, after).settings));
  }

  for (const [before, after] of [
    ['seed: far n3 n30', 'seed: far n30'],
    ['seed: far,10.0.0.3, n30', 'seed: far n30'],
    ['seed: N3,', ''],
  ]) {
    it(`take the node out of ${before}`, async () => {
      const rings = (seed?: string): string => `rings { name: a; keyfile: /key; wide: *; ${seed} }`;
      expect(await edited(fileOf(3, '', rings(before)), [DELETE])).to.equal(fileOf(2, '', rings(after)).settings);
    });
  }

  it('take all lost nodes out of the fencing section, however it names them', async () => {
    const fencing = (...nodes: string[]): string =>
      `service { name: chorale/fence } fencing { device { name: n3; agent: a }
        ${nodes.map((node) => `node { ${node}; method { device { name: n3 } } }`).join(' ')} }`;
    for (const third of ['name: n3', 'name: 10.0.0.3', 'name: n3; nodeid: 3']) {
      const before = fileOf(3, '', fencing('nodeid: 2', 'name: n1', third));
      expect(await edited(before, [DELETE], { gone: [2, 3] })).to.equal(fileOf(1, '', fencing('name: n1')).settings);
    }
  });

  for (const [what, before, after = before] of [
    ['a list of nodes', 'application { name: a; nodes: n1, n3 n30 }', 'application { name: a; nodes: n1 n30 }'],
    ['nothing of an SG without another SU', 'nodes { n3 { } } applications { a { nodes: n3 } }'],
    [
      'an SU, its rank and its node',
      `nodes { x { host: n1 } y { host: n3 } } application { name: a; group { name: g; units { u { node: x } v { node: y } } }
        instance { name: i; preferred { v { rank: 1 } u { rank: 2 } } } }`,
      `nodes { x { host: n1 } } application { name: a; group { name: g; units { u { node: x } } }
        instance { name: i; preferred { u { rank: 2 } } } }`,
    ],
  ]) {
    it(`change ${what} in the amf section`, async () =>
      expect(await edited(fileOf(3, '', `amf { ${before} }`), [DELETE])).to.equal(
        fileOf(2, '', `amf { ${after} }`).settings,
      ));
  }
});
