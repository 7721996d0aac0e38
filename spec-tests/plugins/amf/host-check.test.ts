import { expect } from 'chai';
import type { Files } from 'chorale/sdk/engine';
import { misspeltParameters } from '../../../plugins/amf/cli/checks.js';
import hostCheck from '../../../plugins/amf/cli/host-check.js';
import { thisHost } from '../../../plugins/amf/cli/this-host.js';
import { readForNodes } from '../../../plugins/amf/configuration/index.js';

describe("AMF's check of a pushed section", () => {
  const { inspect } = thisHost;
  before(() => {
    const parameters = [{ name: 'ip', type: 'string', isRequired: false, isUnique: false }];
    thisHost.inspect = async (agents) =>
      (await inspect([])).map((node) => ({ ...node, agents: agents.map(() => ({ parameters, canValidate: false })) }));
  });
  after(() => (thisHost.inspect = inspect));

  async function unknownIn(parameter: string) {
    const component = `component {\nname: address\nagent: ocf:test:job\nparameters {\n${parameter}: secret\n}\n}\n`;
    const text = `amf {\napplication {\nname: shop\nnodes: *\n${component}}\n}\n`;
    const read = (name: string) => (name === 'corosync.conf' ? text : undefined);
    const files = { configuration: 'corosync.conf', read, variable: () => undefined } as unknown as Files;
    return (await hostCheck({ get: () => undefined, keys: () => [] }, { files, settings: {} })).unknownParameters;
  }

  it('names a parameter that the agent does not declare', async () => {
    expect(await unknownIn('ip')).to.deep.equal([]);
    expect(await unknownIn('pi')).to.deep.equal(['address of shop: ocf:test:job has no parameter "pi"; it has ip']);
  });

  it('is matched by "amf load" for a component that is added, or gets another agent', async () => {
    const read = (components: object) =>
      readForNodes(JSON.stringify({ applications: { shop: { nodes: '*', components } } }), 'amf.json', ['n1']);
    const old = { agent: 'ocf:test:old', parameters: { pi: 'a' } };
    const fresh = { ...old, agent: 'ocf:test:job' };
    const misspelt = (components: object) => misspeltParameters(read({ old }), read(components), thisHost.inspect);
    expect(await misspelt({ old })).to.deep.equal([]);
    expect(await misspelt({ old, fresh })).to.have.length(1);
    expect(await misspelt({ old: fresh })).to.have.length(1);
  });
});
