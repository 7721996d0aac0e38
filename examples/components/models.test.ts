import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { parse } from 'jsonc-parser';
import amfPlugin from 'chorale/amf';
import { tableRows } from '../../packaging/man/tables.js';
import { AmfCluster } from '../../spec-tests/plugins/amf/cluster.js';
import { AmfMachine } from '../../spec-tests/plugins/amf/machine.js';
import { AisCluster } from '../../spec-tests/plugins/ais/cluster.js';
import { sectionOf } from '../../spec-tests/system/docs/pages.js';

const MODELS = join(import.meta.dirname, 'models');
const NODES = [1, 2, 3];

/** The file on simulated hosts, whose component is a simulated program. */
async function start(file: string): Promise<AmfCluster> {
  const text = readFileSync(join(MODELS, file), 'utf8').replace(/"node \S+"/, '"/start"');
  const nodes = Object.fromEntries(NODES.map((node) => [`n${node}`, { host: `10.0.0.${node}` }]));
  const configuration = JSON.stringify({ ...parse(text), nodes });
  const made = new AmfCluster();
  await AisCluster.of(NODES, [amfPlugin], {
    capabilities(node, ais) {
      made.ais = ais;
      return new AmfMachine(node, () => ais.cluster, configuration).boot();
    },
  });
  made.amf = await made.client({}, 3);
  return made;
}

async function assignments(cluster: AmfCluster): Promise<string[]> {
  await cluster.quiet(20_000);
  const hosts = (units: string[]): string =>
    units
      .map((unit) => /n\d/.exec(unit)![0])
      .sort()
      .join(' ');
  return (await cluster.tree()).applications[0]!.instances.map(({ active, standby }) =>
    standby.length === 0 ? hosts(active) : `${hosts(active)} (${hosts(standby)})`,
  );
}

describe('the redundancy models', () => {
  for (const file of readdirSync(MODELS)) {
    it(`${file} assigns as the manual says, before and after the loss of n1`, async () => {
      const row = tableRows(sectionOf('reference/ais/amf.md', 'The model')).find(([model]) =>
        model!.includes(`/${file}`),
      );
      const cluster = await start(file);
      const before = await assignments(cluster);
      cluster.ais.cluster.crash(1);
      expect([...before, ...(await assignments(cluster))]).to.deep.equal(row!.slice(2));
      cluster.ais.cluster.close();
    });
  }
});
