import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { Operations as Fence } from '../../plugins/fence/protocol.js';
import type { FencedBy } from '../../plugins/fence/domain/state.js';
import type { FenceStatus } from '../../plugins/fence/status.js';
import type { Caller } from './caller.js';
import type { Rig } from './rig.js';
import { AT_ONCE, fill, row, until, type Scenario } from './row.js';

/** Sends fence_node's report that it has fenced n2 to an abstract socket. */
async function reportExternal(name: string): Promise<void> {
  const report = Buffer.alloc(288);
  new Int32Array(report.buffer).set([0x0fe11ced, 0x10001, 4, 0, report.length]);
  report.write('n2', 32);
  await once(connect(`\0${name}`).end(report).resume(), 'close');
}

/** The element of cluster.conf for a device whose agent switches nothing. */
export function fenceDevice(directory: string, exitCode: number): string {
  const agent = join(directory, 'agent');
  writeFileSync(agent, `#!/bin/sh\ncat >/dev/null\nexit ${exitCode}\n`, { mode: 0o755 });
  return `<fencedevices><fencedevice name="pdu" agent="${agent}"/></fencedevices>`;
}

/** The device fails, so node 2 is fenced in the other ways. The watchdog does not exist, and is never armed. */
export const fence: Scenario = {
  name: 'fence',
  service: 'fence',
  clusterConf: (directory) => `${fenceDevice(directory, 1)}
    <fence_daemon post_join_delay="0" watchdog_timeout="2" watchdog_device="${join(directory, 'no-watchdog')}"/>`,
  rows() {
    let one: Caller;
    const status = async () => JSON.parse((await one.call(Fence.status)).json) as FenceStatus;
    const second = async () => (await status()).nodes.find(({ nodeId }) => nodeId === 2)!;
    const fencedBy = (how: FencedBy) => until(async () => (await second()).lastFence?.how === how);
    const joinAndFail = async (rig: Rig): Promise<void> => {
      await rig.start(2);
      await until(async () => (await second()).state === 'member');
      await rig.stop(2);
    };
    return [
      fill('monitored; a device fails', async (rig) => {
        [one] = (await rig.callers(1)) as [Caller];
        await until(async () => (await status()).devices[0]!.error !== '');
      }),
      row('leave, join; fence_tool', async () => {
        await one.call(Fence.leave);
        await until(async () => (await status()).nodes[0]!.state !== 'member');
        await one.call(Fence.join);
        await until(async () => (await status()).nodes[0]!.state === 'member');
      }),
      row('expired; the watchdog of a node that has never joined', () => fencedBy('watchdog')),
      row('override; fence_ack_manual', async (rig) => {
        await joinAndFail(rig);
        const fifo = join(rig.homeOf(1), 'cluster', 'fenced_override');
        await until(async () => existsSync(fifo));
        await writeFile(fifo, 'n2\n');
        await fencedBy('operator');
      }),
      row('external; 300 reports of fence_node', async (rig) => {
        await joinAndFail(rig);
        for (let count = 0; count < AT_ONCE; count++) await reportExternal(join(rig.homeOf(1), 'fenced_sock'));
        await fencedBy('external');
      }),
    ];
  },
};
