import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'chorale';
import type { ControlClient } from '../../core/client/control-client.js';
import { askDeployments } from '../../core/client/deployments.js';
import { CHUNK_BYTES, MAX_BUNDLE_BYTES, type DeploymentRequest } from '../../core/client/protocol/deployment.js';
import { MAX_TOKENS } from '../../core/client/protocol/management.js';
import { openRings } from '../../core/features/rings/client/index.js';
import { openSatellites } from '../../core/features/satellites/client/index.js';
import type { Rig } from './rig.js';
import { atOnce, range, row, section, type Scenario } from './row.js';

function keyFile(home: string, name: string): string {
  writeFileSync(join(home, name), randomBytes(256), { mode: 0o600 });
  return `keyfile: ${join(home, name)}`;
}

async function follow(control: ControlClient, request: DeploymentRequest): Promise<void> {
  for (let reply = await askDeployments(control, request); reply.result === undefined;)
    reply = await askDeployments(control, { kind: 'progress' });
}

async function deploy(rig: Rig, name: string, comment = ''): Promise<void> {
  const service = `defineService({ name: '${name}', changes: { ping() {} } })`;
  const code = Buffer.from(`import { defineService } from 'chorale/sdk'; export default ${service}; // ${comment}`);
  const control = await rig.control();
  for (let at = 0; at < code.length; at += CHUNK_BYTES)
    await askDeployments(control, { kind: 'upload', base64: code.toString('base64', at, at + CHUNK_BYTES) });
  await follow(control, { kind: 'deploy', hash: randomBytes(32).toString('hex') });
}

/** One node that manages its configuration, accepts satellites, and is the gateway of its ring. */
export const managed: Scenario = {
  name: 'managed',
  service: 'control',
  corosyncConf: (home, port) => ({
    nodeIds: [1],
    totem: ['transport: knet', 'secauth: on', 'config_version: 1', keyFile(home, 'authkey')],
    system: ['manage_config: yes'],
    sections: [
      section('satellites', keyFile(home, 'satellites.key'), 'nodeids: 1000-99999', `port: ${port + 1}`),
      section(
        'rings',
        keyFile(home, 'rings.key'),
        'name: a',
        'multicast: no',
        'wide: news',
        `port: ${port + 2}`,
        section('ring', 'name: a'),
      ),
    ],
  }),
  rows: () => [
    row('MANAGE; a push, its rollback, and 64 tokens', async (rig) => {
      const control = await rig.control();
      const file = readFileSync(join(rig.homeOf(1), 'corosync.conf'), 'utf8');
      const text = Buffer.from(file.replace('to_stderr', 'timestamp: hires\nto_stderr')).toString('base64');
      for (const kind of ['check', 'push'] as const) await control.manage({ kind, text, allowDown: false });
      await control.manage({ kind: 'rollback', allowDown: false });
      await control.manage({ kind: 'tokens', count: MAX_TOKENS, lifetimeMs: 60_000 });
      await control.manage({ kind: 'revoke' });
    }),
    row("ROTATE_KEY; the ring's key", async (rig) =>
      (await rig.control()).rotateKey({ action: 'begin', satellites: false }),
    ),
    row('DEPLOY; a bundle of 8 MiB, twice, its first call, a rollback and the removal', async (rig) => {
      for (const filler of ['a', 'b']) await deploy(rig, 'large', filler.repeat(MAX_BUNDLE_BYTES - 1000));
      const [client] = await rig.open(connect, 1);
      await client!.call('large', 'ping');
      for (const kind of ['rollback', 'remove'] as const) await follow(await rig.control(), { kind, service: 'large' });
    }),
    row('50 services are deployed', async (rig) => {
      for (const index of range(50)) await deploy(rig, `small${index}`);
    }),
    row('satellites.LIST, satellites.FOLLOW, satellites.MOVE; 300 clients, without a satellite', async (rig) => {
      const all = await rig.open(openSatellites);
      await atOnce((i) => Promise.all([all[i]!.list(), all[i]!.follow(), all[i]!.move()]));
    }),
    row('rings.STATUS; 300 clients, with one ring', async (rig) => {
      const all = await rig.open(openRings);
      await atOnce((i) => all[i]!.status());
    }),
  ],
};
