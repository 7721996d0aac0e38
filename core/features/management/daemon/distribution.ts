import { dirname, isAbsolute } from 'node:path';
import { requireWritable } from '../../../base/config-source-name.js';
import { messageOf } from '../../../base/errors.js';
import { hasPasswords } from '../../../base/passwords.js';
import { NOT_MANAGED, PUSH_FAILURES, type PushReply, type PushRequest } from '../../../client/protocol/management.js';
import { Refusal, refusalOf } from '../../../client/protocol/refusals.js';
import { Report } from '../../../daemon/config/errors.js';
import { LdapSource } from '../../../daemon/config/ldap/source.js';
import { loadConfig } from '../../../daemon/config/load.js';
import { MAX_MANAGED_BYTES } from '../../../daemon/config/managed.js';
import type { ClusterConfig } from '../../../daemon/config/model.js';
import { sourceOf } from '../../../daemon/config/sources/choose.js';
import { contentOf, isXml } from '../../../daemon/config/sources/content.js';
import type { ConfigSource } from '../../../daemon/config/sources/source.js';
import type { Part, PartContext } from '../../../daemon/parts/part.js';
import type { FileExchange } from '../../../daemon/parts/reload.js';
import { decodeConfig } from '../../../platform/text/decode.js';
import { ConfigFile, tooLarge } from './config-file.js';
import { localConfigHost, type ConfigHost } from './config-host.js';
import type { ManagementUses } from './part.js';
import { risksAtStart } from './risks.js';
import { judgePush } from './verdict.js';

const NEW_FILE = 'the new file';
const BY_HAND = 'copy it to all nodes yourself, and run "chorale reload"';

/** Serves `chorale config push` for a cluster.conf. The service that has taken over the reloads carries the file, and decides whether the nodes switch. */
export function distributionOf(daemon: PartContext, uses: ManagementUses, host = localConfigHost): Part {
  const distribution = new Distribution(daemon, uses, host);
  uses.reloader.exchange = distribution;
  return {
    control: {
      manage: async (request) => {
        if (request.kind === 'progress') return { text: '' };
        if (request.kind === 'push' || (request.kind === 'check' && !request.previous))
          return distribution.push(request);
        throw new Refusal('not-managed', NOT_MANAGED);
      },
    },
  };
}

class Distribution implements FileExchange {
  private readonly file: ConfigFile;
  private readonly directory: LdapSource | undefined;
  /** A check and an installation write the same temporary files. */
  private writing: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly daemon: PartContext,
    private readonly uses: ManagementUses,
    private readonly host: ConfigHost,
  ) {
    const { file } = daemon.config;
    this.file = new ConfigFile(file, host.files);
    const source = sourceOf(file, host.environment());
    this.directory = source instanceof LdapSource ? source : undefined;
  }

  async push(request: PushRequest): Promise<PushReply> {
    const { reloader } = this.uses;
    const { directory } = this;
    const isDryRun = request.kind === 'check';
    let notes: string[] = [];
    if (directory === undefined || request.text !== undefined) {
      let bytes: Buffer;
      try {
        if (directory === undefined) this.requireFile();
        bytes = request.text === undefined ? await this.file.read() : Buffer.from(request.text, 'base64');
        notes = await this.judge(bytes, request);
      } catch (error) {
        const code = refusalOf(error) ?? 'change-refused';
        if (isDryRun) return { version: this.version, notes, refusal: messageOf(error), refusalCode: code };
        throw new Refusal(code, `${PUSH_FAILURES.refused}\n${messageOf(error)}`);
      }
      if (isDryRun) return { version: this.version, notes: [...notes, 'only this node has checked the file'] };
      if (directory === undefined) await reloader.request(request.force, bytes.toString('base64'));
      else await this.store(directory, bytes, request);
    } else if (isDryRun) throw new Error('the configuration is in LDAP: name the file to check');
    else await reloader.request(request.force);
    return { version: this.version, notes };
  }

  async accept(file: string): ReturnType<FileExchange['accept']> {
    const bytes = Buffer.from(file, 'base64');
    const text = decodeConfig(bytes);
    const config = await this.load(bytes, NEW_FILE);
    // The directory has its own protection, and the nodes read the file there.
    if (this.directory !== undefined)
      return { config, text, install: () => Promise.reject(new Error('it reads LDAP')) };
    this.requireFile();
    const objection = this.objectionTo(text);
    if (objection !== undefined) throw new Error(objection);
    const version = Number(config.totem.configVersion);
    // A trial finds a full or read-only disk before the nodes decide, and leaves nothing behind if they refuse.
    await this.write(version, bytes, () => this.file.discard(version));
    const install = async (): Promise<void> => {
      if ((await this.file.read().catch(() => undefined))?.equals(bytes)) return;
      await this.write(version, bytes, async () => {
        const warning = await this.file.install(version);
        if (warning !== undefined) this.daemon.log.log('warning', warning);
      });
    };
    return { config, text, install };
  }

  async fileInUse(): Promise<string | undefined> {
    const text = this.uses.reloader.loadedText;
    // Any other source has its own protection, and each node reads that itself.
    if (text === undefined || !isAbsolute(this.daemon.config.file) || this.objectionTo(text)) return undefined;
    // The stored file keeps the operator's encoding, but may have been edited since it was loaded.
    const stored = await this.file
      .read()
      .then((bytes) => (decodeConfig(bytes) === text ? bytes : undefined))
      .catch(() => undefined);
    const bytes = stored ?? Buffer.from(text);
    return bytes.length > MAX_MANAGED_BYTES ? undefined : bytes.toString('base64');
  }

  private get version(): number {
    return Number(this.daemon.config.totem.configVersion);
  }

  /** The checks of the node that is asked. Resolves to notes for the operator. */
  private async judge(bytes: Buffer, { name, allowDown, force }: PushRequest): Promise<string[]> {
    const { config: running, node } = this.daemon;
    const { reloader, validation } = this.uses;
    const shown = name ?? running.file;
    if (bytes.length > MAX_MANAGED_BYTES) throw tooLarge(shown, bytes.length);
    const next = await this.load(bytes, shown);
    if (Number(next.totem.configVersion) <= this.version)
      throw new Refusal(
        'config-outdated',
        `version ${this.version} is in use: raise config_version in ${shown} above it`,
      );
    const down = running.nodes.filter(
      ({ nodeId }) => !node.members.includes(nodeId) && next.nodes.some((one) => one.nodeId === nodeId),
    );
    if (down.length > 0 && !allowDown && this.directory === undefined) {
      const names = down.map(({ nodeId, name = `node ${nodeId}` }) => name).join(', ');
      throw new Refusal('node-down', `these nodes are down: ${names}; start them, or add --allow-down`);
    }
    const { problem, losses } = await reloader.check(bytes.toString('base64'));
    if (problem !== undefined) throw new Error(problem);
    const verdict = await judgePush(validation(), {
      stored: { config: reloader.loaded, text: reloader.loadedText },
      next: { config: next, text: decodeConfig(bytes) },
      needsRestart: true,
    });
    const risks = [
      ...(losses === undefined ? [] : [losses.replace(/\. If you intend this.*/s, '')]),
      ...verdict.risks,
      ...risksAtStart(running, reloader.loaded, next),
    ];
    if (risks.length > 0 && !force) throw new Error([...risks, 'if you intend this, add --force'].join('\n'));
    return [...risks, ...verdict.notes];
  }

  private async store(directory: LdapSource, bytes: Buffer, { bind, force }: PushRequest): Promise<void> {
    const before = this.version;
    const content = await contentOf(this.sourceOf(bytes, NEW_FILE), new Report());
    if ('cluster' in content) await this.inTurn(() => directory.store(content.cluster, bind));
    await this.uses.reloader.request(force).catch((error: unknown) => {
      // A node that polls may have been faster.
      if (this.version > before) return;
      throw new Refusal('change-unconfirmed', `the directory has the new version, but ${messageOf(error)}`);
    });
  }

  /** Loads a file as if it were this node's. */
  private async load(bytes: Buffer, shown: string): Promise<ClusterConfig> {
    if (!isXml(decodeConfig(bytes), true)) throw new Error(`${shown} is no cluster.conf, but the nodes run one`);
    const { loadSource = loadConfig } = this.uses.options;
    const { loaded } = this.uses.reloader;
    const { config } = await loadSource(this.sourceOf(bytes, loaded.file));
    if (config.system.stateDir !== loaded.system.stateDir || config.system.instance !== loaded.system.instance)
      throw new Error(`${shown} would give this node another state_dir or instance: ${BY_HAND}`);
    this.host.keyIdOf(config.totem);
    return config;
  }

  private sourceOf(bytes: Buffer, name: string): ConfigSource {
    return { name, ...(isAbsolute(name) && { directory: dirname(name) }), read: async () => bytes };
  }

  private requireFile(): void {
    const { file } = this.daemon.config;
    requireWritable(file);
    if (!isAbsolute(file)) throw new Error(`the configuration comes from ${file}, which is no file`);
  }

  /** Why the file may neither be sent over the ring nor be taken from it. Any cluster.conf can name programs to run as root. */
  private objectionTo(text: string): string | undefined {
    const exposure = this.uses.exposure.reason();
    if (exposure !== undefined)
      return `the ring is not encrypted, so it carries no cluster.conf: add <totem keyfile="FILE"> with a key of "chorale keygen", or <totem secauth="off"/> to trust the network. For this version, ${BY_HAND}`;
    const isRecorded = this.daemon.config.entries.some(
      ({ path, value }) => path === 'system.flight_recorder' && value !== 'no',
    );
    if (isRecorded && hasPasswords(text))
      return `the file has passwords, which the flight recorder would keep: use passwd_script, or ${BY_HAND}`;
    return undefined;
  }

  private write(version: number, bytes: Buffer, finish: () => Promise<void>): Promise<void> {
    const { file } = this.daemon.config;
    return this.inTurn(async () => {
      try {
        await this.file.prepare(version, bytes);
        await finish();
      } catch (error) {
        await this.file.discard(version).catch(() => undefined);
        const remedy = `make ${dirname(file)} writable for the daemon, with free space`;
        throw new Error(`${file} cannot be replaced: ${messageOf(error)}; ${remedy}`, { cause: error });
      }
    });
  }

  private inTurn(work: () => Promise<void>): Promise<void> {
    const result = this.writing.then(work);
    this.writing = result.catch(() => undefined);
    return result;
  }
}
