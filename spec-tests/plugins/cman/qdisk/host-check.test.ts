import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { CLUSTER_DOCUMENT_KEY } from 'chorale/sdk/engine';
import { SectorDevice } from '../../../../core/platform/sector-device.js';
import hostCheck from '../../../../plugins/cman/qdisk/cli/host-check.js';
import { makeDisk } from '../../../../plugins/cman/qdisk/index.js';

function check(
  quorumd: Record<string, string> | undefined,
  ids = [1, 2],
  programs: string[] = [],
): ReturnType<typeof hostCheck> {
  const nodes = ids.map((id) => ['clusternode', { name: `n${id}`, nodeid: `${id}` }, []]);
  const children = [
    ['clusternodes', {}, nodes],
    ...(quorumd ? [['quorumd', quorumd, programs.map((program) => ['heuristic', { program }, []])]] : []),
  ];
  const values: Record<string, string | number> = {
    [CLUSTER_DOCUMENT_KEY]: JSON.stringify(['cluster', {}, children]),
    'runtime.config.totem.token': 10_000,
  };
  return hostCheck({ get: (key) => values[key], keys: () => [] });
}

describe('qdisk: the check of a configuration', () => {
  let directory: string;
  let device: string;
  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-qdisk-'));
    device = join(directory, 'disk');
    for (const name of ['disk', 'blank']) writeFileSync(join(directory, name), new Uint8Array(73_728));
    await using opened = await SectorDevice.open(device, { write: true });
    await makeDisk(opened, { label: 'shop', host: 'n1', created: 0 });
  });
  after(() => rmSync(directory, { recursive: true }));

  it('accepts a formatted disk, and a file without one', async () => {
    for (const quorumd of [{ device }, undefined])
      expect(await check(quorumd)).to.deep.equal({ errors: [], warnings: [] });
  });

  it('reports a device that is missing or not formatted', async () => {
    expect((await check({ device: join(directory, 'none') })).errors).to.match(/^quorum disk: .*none: ENOENT/);
    expect((await check({ device: join(directory, 'blank') })).errors).to.match(/is blank, and is not a quorum disk/);
  });

  it("names a heuristic's missing program, and runs none", async () => {
    const trace = join(directory, 'trace');
    const sound = [`touch ${trace}`, '[ -e /etc ]', 'LANG=C true', '(true)', 'if true; then true; fi'];
    const { warnings } = await check({ device }, [1, 2], [...sound, '/no/ping -c1 gateway', ' no-ping']);
    expect(warnings).to.deep.equal(
      ['/no/ping', 'no-ping'].map(
        (name) => `quorum disk: a heuristic needs ${name}, which this node lacks: install it`,
      ),
    );
    expect(existsSync(trace)).to.equal(false);
  });

  it('reports timing and node ids that the program would refuse', async () => {
    expect((await check({ device, interval: '2', tko: '10' })).errors).to.match(/34000 ms: raise totem.token/);
    expect((await check({ device }, [1, 17])).errors).to.match(/n17 has the id 17$/);
  });
});
