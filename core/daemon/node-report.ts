/** The report that a daemon gives to `chorale doctor` on the nodes of its nodelist, over the TCP port of its failure detector. */
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';
import { access, constants } from 'node:fs/promises';
import { isAbsolute } from 'node:path';
import { messageOf } from '../base/errors.js';
import { silentLogger } from '../base/logger.js';
import { effectiveSettings } from './config/effective.js';
import { withoutFingerprints } from './config/fingerprint.js';
import { thisHost } from './config/host.js';
import { loadConfig } from './config/load.js';
import type { ClusterConfig } from './config/model.js';
import { runningHost } from './config/running-host.js';
import { freeSpace } from '../platform/free-space.js';
import type { KeyRing } from './encryption/key-ring.js';
import { readKeys } from './node-transport.js';

/** The settings that must be the same on all nodes, by directive name. */
export type SharedSettings = Readonly<Record<string, string>>;

export interface DiskSpace {
  readonly stateDir: string;
  /** 0 also if no inode is free. */
  readonly freeBytes: number;
  /** The reason why the directory cannot be written. */
  readonly failure?: string;
}

export interface NodeReport {
  readonly nodeId: number;
  /** In use. */
  readonly settings: SharedSettings;
  readonly file: string;
  /** The settings that the file has other values for than those in use; `key` stands for the key file. */
  readonly pending: readonly string[];
  /** The file or the key file cannot be used as it is now. */
  readonly isFileInvalid: boolean;
  readonly disk: DiskSpace;
  /** The daemon's time of day, since 1970. */
  readonly nowMs: number;
}

/** The nodelist has resolved addresses, which show the effect of `ip_version`. */
const SHARED =
  /^(?:totem\.(?!key|ip_version|crypto_model)|nodelist\.node\(|quorum\.(?!device\.(?:net|heuristics)\.)|service\..*\.ver$)/;
/** Their defaults follow from the token timeout. */
const DERIVED = /^totem\.(?:.*\.)?(token_retransmit|hold|consensus|knet_ping_interval|knet_ping_timeout)$/;
const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

export function sharedSettings(config: ClusterConfig): SharedSettings {
  const shared = [...effectiveSettings(config)].filter(([name]) => SHARED.test(name));
  return Object.fromEntries(shared.map(([name, value]) => [name, withoutFingerprints(String(value))]));
}

/** Omits the defaults that differ because the token timeout does. */
export function differingSettings(config: ClusterConfig, other: SharedSettings): string[] {
  const own = sharedSettings(config);
  const names = Object.keys({ ...own, ...other }).filter((name) => own[name] !== other[name]);
  const written = config.entries.map(({ path }) => DERIVED.exec(path)?.[1]);
  const isDefault = (name: string): boolean => DERIVED.test(name) && !written.includes(DERIVED.exec(name)![1]);
  return names.includes('totem.token') ? names.filter((name) => !isDefault(name)) : names;
}

/** With less free space than this, the status and `chorale doctor` warn. */
export const LOW_DISK_BYTES = 64 * 1024 * 1024;

export async function diskSpace(stateDir: string): Promise<DiskSpace> {
  try {
    await access(stateDir, constants.W_OK);
    const { bytes = 0, hasInodes } = await freeSpace(stateDir);
    return { stateDir, freeBytes: hasInodes ? bytes : 0 };
  } catch (error) {
    return { stateDir, freeBytes: 0, failure: messageOf(error) };
  }
}

/** One line of text, encrypted if the ring is. */
export async function encodedReport(config: ClusterConfig, keys: KeyRing): Promise<string> {
  const { file, localNode, system } = config;
  const settings = sharedSettings(config);
  const [changes, disk] = await Promise.all([pendingChanges(config, settings, keys), diskSpace(system.stateDir)]);
  const text = JSON.stringify({
    nodeId: localNode.nodeId,
    settings,
    file,
    disk,
    nowMs: Date.now(),
    ...changes,
  } satisfies NodeReport);
  const key = reportKey(keys);
  if (key === undefined) return text;
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce);
  return Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]).toString('base64');
}

/**
 * `other key` if it is encrypted, and not with this key; `cleartext` if it should be encrypted, so that anyone may have written it;
 * undefined if it is no report.
 */
export function decodeReport(line: string, keys: KeyRing): NodeReport | 'other key' | 'cleartext' | undefined {
  const key = reportKey(keys);
  if (line.startsWith('{')) return key === undefined ? parsed(line) : parsed(line) && 'cleartext';
  const bytes = Buffer.from(line, 'base64');
  if (bytes.length <= NONCE_BYTES + TAG_BYTES || bytes.toString('base64') !== line) return undefined;
  if (key === undefined) return 'other key';
  const decipher = createDecipheriv(CIPHER, key, bytes.subarray(0, NONCE_BYTES)).setAuthTag(bytes.subarray(-TAG_BYTES));
  try {
    return parsed(
      Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]).toString(),
    );
  } catch {
    return 'other key';
  }
}

function parsed(text: string): NodeReport | undefined {
  try {
    const report = JSON.parse(text) as NodeReport;
    const { nodeId, settings, file, pending, disk } = report;
    const texts = [file, disk.stateDir, disk.failure ?? '', ...pending.values(), ...Object.values(settings)];
    return texts.every((one) => typeof one === 'string') &&
      [nodeId, disk.freeBytes, report.nowMs].every(Number.isFinite)
      ? report
      : undefined;
  } catch {
    return undefined;
  }
}

function reportKey({ leaseKeys: [key] }: KeyRing): Buffer | undefined {
  return key ? createHmac('sha256', key).update('chorale node report 1').digest() : undefined;
}

async function pendingChanges(
  config: ClusterConfig,
  inUse: SharedSettings,
  keys: KeyRing,
): Promise<Pick<NodeReport, 'pending' | 'isFileInvalid'>> {
  // LDAP, --join and embedded nodes have no file.
  if (!isAbsolute(config.file)) return { pending: [], isFileInvalid: false };
  try {
    const { config: next } = await loadConfig(config.file, runningHost(thisHost(config.system.instance), config));
    const nextKeys = readKeys(next, silentLogger);
    nextKeys.wipe();
    const key = nextKeys.wanted === keys.wanted ? [] : ['key'];
    return { pending: [...differingSettings(next, inUse), ...key], isFileInvalid: false };
  } catch {
    // The message could quote a secret from the file.
    return { pending: [], isFileInvalid: true };
  }
}
