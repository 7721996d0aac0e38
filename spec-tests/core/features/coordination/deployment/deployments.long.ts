// @cpus 1
import { createHash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { ControlClient } from '../../../../../core/client/control-client.js';
import { askDeployments } from '../../../../../core/client/deployments.js';
import type { DeploymentRequest } from '../../../../../core/client/protocol/deployment.js';
import type { TestDaemon } from '../../../cli/processes.js';
import { socketIn } from '../satellite-daemon.js';
import { ManagedDaemons, counterSource } from '../deployment/managed-daemons.js';
import { ApiCluster } from '../daemon/http/api-cluster.js';
import { range } from '../../../../support/effort.js';

const NODES = [1, 2, 3];
const CHANGES = 200;
/** By then the compiler has done most of its work. */
const WARM_UP_CHANGES = 50;
const READING_INTERVAL = 25;
/** Of each client. At a fixed rate, the calls would leave a slow machine no time for the changes. */
const CALLS_PER_CHANGE = 6;
const PROBE = new URL(
  '../../../../../dist/spec-tests/core/features/coordination/deployment/heap-probe.js',
  import.meta.url,
);
const MIB = 2 ** 20;

describe('a deployed service under load', () => {
  let rig: ManagedDaemons;
  before(async () => (rig = await ManagedDaemons.make(3)));
  after(() => rig.close());

  async function memoryOf({ child, log }: TestDaemon, reading: number) {
    child.kill('SIGWINCH');
    const line = await log.find(new RegExp(`heap reading ${reading}: \\d+ \\d+ \\d+`));
    const [heap, buffers, resident] = /: (\d+) (\d+) (\d+)/
      .exec(String(line))!
      .slice(1)
      .map((bytes) => Math.round((10 * Number(bytes)) / MIB) / 10);
    const count = (folder: string): number => readdirSync(`/proc/${child.pid}/${folder}`).length;
    return { heap: heap!, buffers: buffers!, resident: resident!, threads: count('task'), files: count('fd') };
  }

  /** Deploys the source, or rolls back, as the command does. Its start would take most of the test's time. */
  async function change(node: number, source?: string): Promise<void> {
    const control = await ControlClient.connect({ path: socketIn(rig.cluster, node) });
    try {
      let request: DeploymentRequest = { kind: 'rollback', service: 'a' };
      if (source !== undefined) {
        await askDeployments(control, { kind: 'upload', base64: btoa(source) });
        request = { kind: 'deploy', hash: createHash('sha256').update(source).digest('hex') };
      }
      while ((await askDeployments(control, request)).result === undefined) request = { kind: 'progress' };
    } finally {
      control.close();
    }
  }

  it(`fails no call, forms no ring and keeps a level heap through ${CHANGES} deployments and rollbacks`, async () => {
    // A busy machine must not form a new ring.
    for (const node of NODES) rig.edit(node, (text) => text.replace('token: 3000', 'token: 20000'));
    const api = new ApiCluster(rig.cluster);
    await api.addSections(1, rig.cluster.configFile(1), 'a');
    const daemons = NODES.map((node) => rig.cluster.start(node, [], { NODE_OPTIONS: `--import=${PROBE.href}` }));
    await Promise.all(daemons.map((daemon) => daemon.isWith(rig.cluster, NODES)));
    const ringId = async (): Promise<unknown> => /"ringId":\s*"[^"]+"/.exec(await rig.run(1, 'status', '--json'))![0];
    const ring = await ringId();
    // Every tenth deployment migrates. A rollback exchanges two bundles of one version.
    const sourceOf = (step: number): string => {
      const fields = `version: ${1 + Math.floor(step / 20)}, migrate() {}, reads: { get: ({ state }) => state.get('count') },`;
      return counterSource('a', `code ${step}`, fields);
    };
    await rig.deploy(1, sourceOf(0));

    const clients = await Promise.all(NODES.map((node) => rig.connect(node)));
    const overHttp = async (): Promise<unknown> => {
      const { status, body } = await api.send('POST /v1/services/a/add', []);
      expect(status, JSON.stringify(body)).to.equal(200);
      return body.result;
    };
    const counts: number[] = [];
    const failures: string[] = [];
    let isRunning = true;
    let longestMs = 0;
    let changes = 0;
    let changeMs = 2000;
    const load = [overHttp, ...clients.map((client) => () => client.call('a', 'add'))].map(async (add) => {
      for (; isRunning; await sleep(changeMs / CALLS_PER_CHANGE)) {
        const began = performance.now();
        await add()
          .then((result) => counts.push((result as [number])[0]))
          .catch((error) => failures.push(`after ${changes} changes: ${String(error)}`));
        longestMs = Math.max(longestMs, performance.now() - began);
      }
    });

    const readings = [];
    try {
      for (const step of range(1, CHANGES)) {
        const began = performance.now();
        await change(NODES[step % NODES.length]!, step % 4 < 2 ? sourceOf(step) : undefined);
        changes = step;
        changeMs = performance.now() - began;
        const least = counts.length;
        expect(await clients[1]!.call('a', 'get')).to.be.at.least(least);
        if (step % READING_INTERVAL > 0) continue;
        const reading: number = readings.length + 1;
        readings.push(await Promise.all(daemons.map((daemon) => memoryOf(daemon, reading))));
        console.log(`${step} changes, failed: [${failures.join()}]; MiB: ${JSON.stringify(readings.at(-1))}`);
      }
    } finally {
      isRunning = false;
      await Promise.all(load);
    }
    console.log(`${counts.length} calls, the longest ${Math.round(longestMs)} ms`);
    expect(failures).to.deep.equal([]);
    expect(counts.length).to.be.above(2 * load.length * CHANGES);
    expect(counts.sort((a, b) => a - b)).to.deep.equal(range(1, counts.length));
    expect(await ringId()).to.equal(ring);
    for (const [at, last] of readings.at(-1)!.entries()) {
      const first = readings[WARM_UP_CHANGES / READING_INTERVAL - 1]![at]!;
      expect(last.heap - first.heap, 'heap').to.be.below(3);
      // The log stays in memory until its snapshot.
      expect(last.buffers - first.buffers, 'buffers').to.be.below(20);
      expect(last.threads - first.threads, 'threads').to.be.below(4);
      // A node may have one more service thread by now, or one that has yet to end.
      expect(last.resident - first.resident, 'resident set').to.be.below(80);
      expect(last.files - first.files, 'open files').to.be.below(20);
    }
  });
});
