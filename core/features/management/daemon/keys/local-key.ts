import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { messageOf } from '../../../../base/errors.js';
import { KeyFile } from '../../../../platform/key-file.js';
import { MAX_KEY_BYTES, keyIdOf } from '../../../../daemon/encryption/secret.js';
import type { NetworkPart } from '../../../../daemon/parts/network.js';
import type { PartContext } from '../../../../daemon/parts/part.js';
import { unlessMissing } from '../../../../daemon/state/lock.js';
import type { KeyOrder, KeyState } from '../../keys/coordinator.js';

const SWITCH_MS = 30_000;
const POLL_MS = 20;

/** This node's copy of the ring's key, or of the satellites' master key. */
export class LocalKey {
  readonly file: KeyFile;

  /** Throws if the configuration does not allow a rotation. */
  constructor(
    private readonly daemon: PartContext,
    private readonly network: NetworkPart,
    private readonly isMaster: boolean,
  ) {
    const { totem, satellites } = daemon.config;
    const source = totem.keySource;
    if (source === undefined) throw new Error('the ring is not encrypted: see docs/reference/network/encryption.md');
    const ringFile = 'file' in source ? source.file : undefined;
    const path = isMaster ? satellites?.keyFile : ringFile;
    if (path === undefined)
      throw new Error(isMaster ? 'this node serves no satellites' : 'totem.key cannot be rotated: use totem.keyfile');
    if (isMaster && satellites?.secondKeyFile) throw new Error('satellites.second_keyfile is set: remove it first');
    if (
      [ringFile, satellites?.keyFile, ...(daemon.config.rings?.keyFiles ?? [])].filter((one) => one === path).length > 1
    )
      throw new Error(`several directives name ${path}: give each its own copy first`);
    this.file = new KeyFile(path);
  }

  async state(): Promise<KeyState> {
    const [installed, staged] = await Promise.all([this.read(this.file.path), this.read(this.file.next)]);
    if (installed === undefined) throw new Error(`${this.file.path} is missing: copy it from another node`);
    const { sending, accepted } = this.network.keys;
    return { installed: installed.id, staged: staged?.id, loaded: [...new Set([sending, ...accepted])] };
  }

  async find(id: string): Promise<string | undefined> {
    const { path, next, previous } = this.file;
    const keys = await Promise.all([path, next, previous].map((one) => this.read(one)));
    return keys.find((key) => key?.id === id)?.bytes.toString('base64');
  }

  async order(order: KeyOrder): Promise<void> {
    if (order.kind === 'stage') await this.stage(Buffer.from(order.key, 'base64'));
    else if (order.kind === 'install') await this.install(order.id);
    else if (order.kind === 'await') await this.untilOnly(order.id);
    else if (order.kind === 'clean') await this.file.clean();
    else throw new Error('the request is unknown: upgrade this node');
    if (this.isMaster) for (const part of this.daemon.parts) part.keyFilesChanged?.();
  }

  private stage(key: Buffer): Promise<void> {
    const { path } = this.file;
    return this.file.stage(key).catch((error: unknown) => {
      throw new Error(`${path} cannot be replaced: ${messageOf(error)}; let the daemon write it and ${dirname(path)}`);
    });
  }

  /** A reload would also apply the edits that an operator has begun in the configuration. */
  private async install(id: string): Promise<void> {
    const { installed, staged } = await this.state();
    if (installed !== id && staged !== id) throw new Error(`${this.file.next} has changed`);
    if (installed !== id) await this.file.install();
    if (this.isMaster) return;
    const { keys, keysSeen } = this.network;
    keys.load(this.daemon.config.totem);
    keysSeen([]);
  }

  private async untilOnly(id: string): Promise<void> {
    const { keys } = this.network;
    for (let waited = 0; keys.accepted.some((one) => one !== id); waited += POLL_MS) {
      if (waited >= SWITCH_MS) throw new Error(`the ring has not switched to key ${id}: see "chorale status"`);
      await delay(POLL_MS, undefined, { ref: false });
    }
  }

  private async read(path: string): Promise<{ id: string; bytes: Buffer } | undefined> {
    const { cryptoCipher, cryptoHash } = this.daemon.config.totem;
    const bytes = (await readFile(path).catch(unlessMissing))?.subarray(0, MAX_KEY_BYTES);
    return bytes && { id: keyIdOf(cryptoCipher, cryptoHash, bytes), bytes };
  }
}
