import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ControlClient } from '../../../../../core/client/control-client.js';
import { openCpg } from '../../../../../core/services/cpg/client/index.js';
import { openRings, type RingsView } from '../../../../../core/features/rings/client/index.js';
import {
  configFile,
  instanceOf,
  makeLayout,
  temporaryDirectory,
  type LoopbackLayout,
} from '../../../../../core/platform/loopback-layout.js';
import { CHORALE, CHORALED, TestDaemon, run, start } from '../../../cli/processes.js';
import { eventually } from '../../../../support/wait.js';

/** Two nodes of the ring red, and one of green. The layout's nodes can send to loopback addresses only. */
const NODES = [1, 2, 4];

describe('daemons in several rings', () => {
  let layout: LoopbackLayout;
  const daemons = new Map<number, TestDaemon>();
  const file = (name: string): string => join(layout.directory, name);
  const path = (node: number): string => join(layout.runDirectory, `choraled-${instanceOf(node)}.sock`);
  const chorale = (node: number, ...args: string[]) => run(CHORALE, ['-s', path(node), ...args]);

  function edit(node: number, from: RegExp, to: string): void {
    writeFileSync(configFile(layout, node), readFileSync(configFile(layout, node), 'utf8').replace(from, to));
  }

  function launch(node: number): void {
    const args = ['-f', '-c', configFile(layout, node), '-i', instanceOf(node)];
    daemons.set(node, new TestDaemon(node, start(CHORALED, args, { CHORALE_RUN_DIR: layout.runDirectory })));
  }

  async function until(node: number, holds: (view: RingsView) => boolean): Promise<RingsView> {
    using client = await eventually(`node ${node}`, () => openRings({ path: path(node) }).catch(() => undefined));
    for await (const view of client.follow({ signal: AbortSignal.timeout(60_000) })) if (holds(view)) return view;
    throw new Error('the status has ended');
  }

  const connected = (view: RingsView): boolean =>
    view.state === 'connected' && view.rings.flatMap(({ gateways }) => gateways).length === 3;

  /** Sends a wide message from node 4 to node 1. */
  async function crosses(text: string): Promise<void> {
    await using receiver = await openCpg({ path: path(1) });
    await using sender = await openCpg({ path: path(4) });
    const events = receiver.events({ signal: AbortSignal.timeout(60_000) });
    await receiver.join('wide-test');
    await sender.join('wide-test');
    for await (const event of events) {
      if (event.kind === 'membership' && event.members.length === 2) await sender.multicast(Buffer.from(text));
      if (event.kind === 'message')
        return void expect([event.sender.nodeId, Buffer.from(event.data).toString()]).to.deep.equal([4, text]);
    }
  }

  before(async () => {
    layout = await makeLayout(await temporaryDirectory('chorale-rings-'), [], 3);
    for (const name of ['new.key', 'other.key']) writeFileSync(file(name), randomBytes(256));
    for (const node of NODES) edit(node, / {2}seed: .*\n/, '');
    edit(1, /system \{/, `system {\nflight_recorder: ${file('recording')}`);
    // The rotation of keys must not break the backbone, however busy the machine is.
    for (const node of NODES) edit(node, /rings \{/, 'rings {\ntoken: 30000');
    for (const node of NODES) launch(node);
    for (const node of NODES) await until(node, connected);
  });

  after(async () => {
    await Promise.all([...daemons.values()].map((daemon) => daemon.kill()));
    rmSync(layout.directory, { recursive: true, force: true });
  });

  it('find each other by multicast, and carry a wide group', () => crosses('hello'));

  it('are shown by chorale rings and in the metrics', async () => {
    const { stdout } = await chorale(1, 'rings');
    expect(stdout)
      .to.match(/^green +connected +1 +no +[\d.]+ ms +\d+ +4 +4$/m)
      .and.match(/^blue +unreachable/m);
    expect(stdout).to.match(/^majority +no: \d of 3 votes, 2 needed$/m);
    // The daemon waits only briefly for the thread of its HTTP server.
    const request = () => fetch(`http://127.0.0.1:${layout.ringsPort}/metrics`).catch(() => undefined);
    const metrics = await (await eventually('the HTTP server', request, 60_000)).text();
    expect(metrics).to.contain('chorale_rings_connected{ring="green"} 1').and.contain('chorale_rings_majority 0');
  });

  it('name a peer with another key, which names them too', async () => {
    edit(7, /rings\.key/, 'other.key');
    launch(7);
    await until(7, ({ refused }) => refused.some(({ nodeId, cause }) => nodeId === 1 && cause === 'key'));
    expect(await until(1, ({ refused }) => refused.length > 0)).to.satisfy(connected);
    expect((await chorale(1, 'status')).stdout).to.contain(
      'node 7 at 127.0.0.7 of ring "blue" is refused: it has another key',
    );
    await daemons.get(7)!.kill();
  });

  it('refuse a reload with a missing key, and rotate the key in three reloads', async () => {
    const useKeys = (node: number, [first, second]: readonly string[]): void =>
      edit(
        node,
        / keyfile: .*\n(second_keyfile: .*\n)?/,
        ` keyfile: ${file(first!)}\n${second ? `second_keyfile: ${file(second)}\n` : ''}`,
      );
    useKeys(4, ['missing.key']);
    expect((await chorale(4, 'reload')).stderr).to.contain('rings.keyfile: the key cannot be read');
    for (const keys of [['rings.key', 'new.key'], ['new.key', 'rings.key'], ['new.key']]) {
      for (const node of NODES) useKeys(node, keys);
      for (const node of NODES) {
        const control = await ControlClient.connect({ path: path(node) });
        await control.reload().finally(() => control.close());
      }
      await crosses(keys.join());
    }
    expect((await until(1, connected)).backbone!.tokensLost).to.equal(0);
  });

  it('replay the recording of a gateway', async () => {
    daemons.get(1)!.child.kill('SIGTERM');
    expect(await daemons.get(1)!.ended()).to.equal(0);
    const { code, stdout, stderr } = await run(CHORALE, ['replay', file('recording'), '--verify']);
    expect(code, stderr + stdout.slice(-1000)).to.equal(0);
  });
});
