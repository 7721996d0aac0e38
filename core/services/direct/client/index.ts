/**
 * Short messages from one node to another, for TypeScript programs.
 *
 * ```ts
 * import { openDirect } from 'chorale/direct';
 *
 * await using direct = await openDirect('locks');
 * for await (const event of direct.events()) {
 *   if (event.kind === 'message') await direct.send(event.nodeId, event.data);
 * }
 * ```
 *
 * @packageDocumentation
 */
import { setTimeout as delay } from 'node:timers/promises';
import { CsError, messageOf } from '../../../base/errors.js';
import { loadNative } from '../../../platform/native.js';
import { openCfg } from '../../cfg/client/index.js';
import { openCmap, type CmapClient } from '../../cmap/client/index.js';
import type { ConnectOptions } from '../../../client/connect.js';
import { openCpg, type CpgClient, type CpgEvent, type CpgMember } from '../../cpg/client/index.js';
import { DirectChannel } from './channel.js';

export { CsError } from '../../../base/errors.js';
export { DirectChannel } from './channel.js';
export type { DirectEvent, DirectMessageEvent, DirectNodeEvent } from './channel.js';
export type { EventStream } from '../../../client/event-stream.js';

export interface OpenDirectOptions extends ConnectOptions {
  /** A send fails after its node has been unreachable for this long. At least 500. Default: 800. */
  readonly failAfterMs?: number;
  /** Duration of busy polling for a reply before sleeping, used while replies arrive that fast. 0 (off) to 1000. Default: 50. */
  readonly lookMicroseconds?: number;
  /** UDP port on each of the node's ring addresses. Default: any free port. */
  readonly port?: number;
}

const MAX_NAME_BYTES = 112;
/** A channel renews its keys when one of these cmap keys changes. */
const RING_KEYS = ['totem.crypto_cipher', 'totem.secauth', 'runtime.totem.rotated_key'];
const LEAVING_MS = 1000;
const MIN_FAIL_AFTER_MS = 500;
const MAX_FAIL_AFTER_MS = 3_600_000;

/**
 * Opens a channel to the programs in this cluster that have opened the same name, at most one on each node. Rejects with a CsError as
 * `connect` does, with ERR_EXIST if another process on this node has the name open, or with ERR_INVALID_PARAM for invalid options.
 */
export async function openDirect(name: string, options: OpenDirectOptions = {}): Promise<DirectChannel> {
  const { failAfterMs = 800, lookMicroseconds = 50, port = 0, ...where } = options;
  check(typeof name === 'string', 'the name must be a string.');
  check(name !== '' && Buffer.byteLength(name) <= MAX_NAME_BYTES, `a name has 1 to ${MAX_NAME_BYTES} bytes.`);
  check(within(failAfterMs, MIN_FAIL_AFTER_MS, MAX_FAIL_AFTER_MS), 'failAfterMs is 500 to 3600000.');
  check(within(lookMicroseconds, 0, 1000), 'lookMicroseconds is 0 to 1000.');
  check(Number.isInteger(port) && within(port, 0, 65535), 'port is 0 to 65535.');

  const addresses = await readAddresses(where);
  const cpg = await openCpg(where);
  let channel: DirectChannel | undefined;
  let cmap: CmapClient | undefined;
  try {
    cmap = await openCmap(where);
    let isStale = false;
    let renew = (): unknown => (isStale = true);
    for (const key of RING_KEYS) await cmap.onChange(key, () => renew());
    const [cipher, secauth] = await readEncryption(cmap);
    const nodeId = await cpg.localNode();
    const native = loadNative();
    const settings = { nodeId, pid: process.pid, addresses, port, cipher, secauth, failAfterMs, lookMicroseconds };
    let carrier!: InstanceType<typeof native.DirectChannel>;
    channel = new DirectChannel(nodeId, name, (onEvents) => (carrier = new native.DirectChannel(settings, onEvents)));
    // Peers may appear before the join completes, so hold events until the program can listen.
    carrier.pause(true);
    const announce = follow(cpg, carrier, channel);
    const { members } = await cpg.join(`chorale-direct:${name}`);
    const other = members.find((member) => member.nodeId === nodeId && member.pid !== process.pid);
    if (other !== undefined && !(await hasLeft(cpg, `chorale-direct:${name}`, other))) {
      throw new CsError('ERR_EXIST', `process ${other.pid} of this node has "${name}" open: use it, or another name.`);
    }
    announce();
    renew = async () => {
      // Unknown settings may ask for encryption.
      const next = await readEncryption(cmap!).catch(() => ['', 'on'] as const);
      carrier.renew(next[0], next[1]);
      announce();
    };
    if (isStale) renew();
    void cmap.ended.then((reason) => channel!.end(reason ?? undefined));
    void channel.ended.then(() => cmap!.close());
    carrier.pause(false);
    return channel;
  } catch (thrown) {
    channel?.close();
    cmap?.close();
    cpg.close();
    throw thrown instanceof CsError ? thrown : new CsError('ERR_FAILED_OPERATION', messageOf(thrown));
  }
}

function check(holds: boolean, advice: string): void {
  if (!holds) throw new CsError('ERR_INVALID_PARAM', advice);
}

const within = (value: number, min: number, max: number): boolean => value >= min && value <= max;

async function readAddresses(where: ConnectOptions): Promise<string[]> {
  await using cfg = await openCfg(where);
  return await cfg.nodeAddresses();
}

async function readEncryption(cmap: CmapClient): Promise<readonly [cipher: string, secauth: string]> {
  const text = async (key: string): Promise<string> => (await cmap.get(key, 'string')) ?? '';
  return Promise.all([text('totem.crypto_cipher'), text('totem.secauth')]);
}

/** A process that has just ended, or been killed, may still be in the group. */
async function hasLeft(cpg: CpgClient, group: string, { nodeId, pid }: CpgMember): Promise<boolean> {
  for (let waited = 0; waited < LEAVING_MS; waited += 20) {
    await delay(20);
    const members = await cpg.members(group);
    if (!members.some((member) => member.nodeId === nodeId && member.pid === pid)) return true;
  }
  return false;
}

/**
 * Passes the group's membership and announcements to the native channel. This program announces itself only after the returned
 * function is called.
 */
function follow(
  cpg: CpgClient,
  carrier: InstanceType<ReturnType<typeof loadNative>['DirectChannel']>,
  channel: DirectChannel,
): () => void {
  let isIn = false;
  let isOpen = false;
  let isOver = false;
  // A failure here also ends the connection, and is reported that way.
  const announce = (): void => void cpg.multicast(carrier.announce()).catch(() => undefined);
  cpg.listen((event: CpgEvent) => {
    if (isOver) return;
    if (event.kind === 'message') carrier.announced(event.sender.nodeId, event.sender.pid, event.data);
    if (event.kind !== 'membership') return;
    for (const { nodeId, pid } of event.left) carrier.left(nodeId, pid);
    // The first membership event also lists the existing members.
    const came = (isIn ? event.joined : event.members).filter(({ nodeId, pid }) => carrier.joined(nodeId, pid));
    isIn = true;
    if (isOpen && came.length > 0) announce();
  });
  void cpg.ended.then((reason) => channel.end(reason ?? undefined));
  void channel.ended.then(() => {
    isOver = true;
    void cpg
      .leave()
      .catch(() => undefined)
      .then(() => cpg.close());
  });
  return () => {
    isOpen = true;
    if (!isOver) announce();
  };
}
