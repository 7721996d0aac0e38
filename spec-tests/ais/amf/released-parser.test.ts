import { expect } from 'chai';
import parseTask from '../../../plugins/amf/configuration/parse-task.js';

const applicationWith = (settings: object): object => ({
  nodes: ['n1', 'n2'],
  components: { c: { agent: 'ocf:x:y' } },
  ...settings,
});
const fileWith = (settings: object): string =>
  JSON.stringify({
    applications: { a: applicationWith(settings), b: { nodes: ['n1'], components: { d: { agent: 'lsb:d' } } } },
  });
const NAME_PARAMETER =
  'amf {|application {|name: a|nodes: n1|component {|name: c|agent: ocf:x:y|parameters {|name: web|}|}|}|}';

describe("AMF: today's parser in a released daemon whose package was replaced", () => {
  it('returns the SIs in place, and no mark that its peers would lack', () => {
    const source = { file: 'amf', text: fileWith({ restartMax: 2 }) };
    expect(JSON.stringify(parseTask.run({ ...source, packs: true }))).to.include('escalates');
    const result = parseTask.run(source);
    expect(result).to.have.nested.property('configuration.applications[0].instances[0]');
    expect(JSON.stringify(result)).not.to.include('escalates');
  });

  for (const [what, text] of Object.entries({
    apartFrom: fileWith({ apartFrom: 'b' }),
    '"name"': NAME_PARAMETER.replaceAll('|', '\n'),
  })) {
    it(`refuses ${what}, which its peers read differently`, () => {
      expect(parseTask.run({ file: 'amf', text, packs: true })).to.have.property('configuration');
      expect(parseTask.run({ file: 'amf', text }))
        .to.have.property('problem')
        .that.includes(what)
        .and.includes('upgrade');
    });
  }
});
