import { join } from 'node:path';
import { expect } from 'chai';
import { daemonBindings } from 'chorale/sdk';
import { eventually } from '../../../support/wait.js';
import { needsReleases, releasedDaemon } from '../../../system/released/builds.js';
import { OLDEST_SUPPORTED_RELEASE } from '../../../system/released/releases.js';
import { CHORALE, run } from '../../cli/processes.js';
import { ManagedDaemons } from '../../features/coordination/deployment/managed-daemons.js';
import { socketIn } from '../../features/coordination/satellite-daemon.js';
import { LedgerClient, SERVICE, type Entry } from './ledger.js';

const NODES = [1, 2, 3];

/** The plugin of ledger.ts, for any release's SDK. */
function sourceOf(base: string, version: number, failsOn: readonly number[] = []): string {
  return `import { ${base}, definePlugin, jsonCodec, local, ordered } from 'chorale/sdk';
const [service, json] = [${JSON.stringify(SERVICE)}, jsonCodec()];
class Ledger extends ${base} {
  constructor(context) {
    super(context, service, []);
    this.serve(ordered(0, json, json), (id) => (this.state.push([id, ${version}]), ${version}));
    this.serveLocal(local(1, json, json), () => this.state);
  }
  stage() { return []; }
  snapshot(state) { return state.map((one) => json.encode(one)); }
  load(stage, record) {
    if ([${failsOn.join()}].includes(this.nodeId)) throw new Error('an unknown format');
    stage.push(json.decode(record));
  }
  merge(branches) { return [...new Map(branches.flatMap(({ state }) => state))]; }
  ownersGone() {}
}
export default definePlugin({ name: 'ledger', version: '${version}.0.0', sdk: 1, service, create: (c) => new Ledger(c) });`;
}

describe(`a plugin on daemons that are upgraded from release ${OLDEST_SUPPORTED_RELEASE.version}`, function () {
  this.timeout(600_000);
  let rig: ManagedDaemons;
  needsReleases(OLDEST_SUPPORTED_RELEASE.commit);
  beforeEach(async () => (rig = await ManagedDaemons.make(3, () => 'manage_config: yes\nflight_recorder: yes')));
  afterEach(() => rig.close());

  for (const base of ['ReplicatedEngine', 'DurableEngine'])
    it(`switches its code afterwards, and a replay repeats that: ${base}`, async () => {
      const { cluster } = rig;
      const install = (version: number, failsOn?: number[]) =>
        rig.write(sourceOf(base, version, failsOn), 'ledger.mjs');
      const deploy = (version: number) => rig.deploy(1, sourceOf(base, version));
      const clientOf = (node: number) => new LedgerClient('durable', daemonBindings({ path: socketIn(cluster, node) }));
      const entries: Entry[] = [];
      const expectVersion = async (version: number): Promise<void> => {
        for (const node of NODES) {
          const client = clientOf(node);
          const isCurrent = async () => (await client.list().catch(() => undefined))?.length === entries.length;
          await eventually(`the state on node ${node}`, isCurrent, 60_000);
          expect(await client.list()).to.deep.equal(entries);
          entries.push([String(entries.length), version]);
          expect(await client.add(entries.at(-1)![0])).to.equal(version);
          await client.close();
        }
      };
      const file = install(1);
      for (const node of NODES) rig.edit(node, (text) => `${text}service {\nname: ${file}\nver: 0\n}\n`);
      const daemons = NODES.map((node) => cluster.start(node, [], {}, releasedDaemon(OLDEST_SUPPORTED_RELEASE.commit)));
      await Promise.all(daemons.map((daemon) => daemon.isWith(cluster, NODES)));
      const stop = async (node: number): Promise<void> => {
        await rig.run(node, 'leave');
        await daemons[node - 1]!.ended();
      };
      await expectVersion(1);
      for (const node of NODES) {
        if (node === 3)
          expect(await rig.refused(1, 'service', 'deploy', rig.write(sourceOf(base, 2)))).to.match(
            /node 3 \(\S+\) is too old/,
          );
        await stop(node);
        await (daemons[node - 1] = cluster.start(node)).isWith(cluster, NODES);
        await expectVersion(1);
      }

      install(2);
      for (const node of NODES) {
        await rig.run(node, 'plugin', 'restart', SERVICE.name, '--fresh');
        await expectVersion(node === 3 ? 2 : 1);
      }
      const failing = rig.write(sourceOf(base, 3, base === 'DurableEngine' ? [2, 3] : NODES));
      expect(await rig.refused(1, 'service', 'deploy', failing)).to.match(/earlier code.*unknown format/);
      await expectVersion(2);
      for (const version of [4, 5]) await deploy(version).then(() => expectVersion(version));
      await stop(1);
      await rig.run(2, 'service', 'rollback', SERVICE.name);

      const recording = join(cluster.stateDirectory(1), 'flight-recorder');
      const replay = async (): Promise<string> => {
        const { code, stdout, stderr } = await run(
          CHORALE,
          ['replay', recording, '--verify', '--plugins'],
          cluster.env,
        );
        expect(code, `${stdout.slice(-2000)}${stderr}`).to.equal(0);
        return stdout;
      };
      expect(await replay()).to.include('has switched to ledger 5.0.0');
      await (daemons[0] = cluster.start(1)).isWith(cluster, NODES);
      await expectVersion(4);
      await stop(1);
      expect(await replay()).to.include('has switched to ledger 4.0.0');
    });
});
