import { basename, dirname } from 'node:path';
import { readDropIns } from '../drop-ins.js';
import type { Environment } from '../environment.js';
import { ConfigError, Report } from '../errors.js';
import { withoutTrailingComments } from '../openais/comments.js';
import { isOpenaisFile } from '../openais/detect.js';
import { parseCorosyncConf } from '../parser.js';
import { decodeConfig } from '../../../platform/text/decode.js';
import {
  MAX_FILE_BYTES,
  readConfigFile,
  warnOfEncoding,
  tooLarge,
  type ConfigFile,
} from '../../../platform/text/read-file.js';
import type { ConfigSource, SourceContent } from './source.js';

/** Lower than the limit for corosync.conf, because a tree takes more memory than lines. */
const MAX_XML_BYTES = 1024 * 1024;

/** A corosync.conf or a cluster.conf, regardless of the file name. */
export class FileSource implements ConfigSource {
  readonly directory: string;

  constructor(
    readonly name: string,
    private readonly environment: Environment,
  ) {
    this.directory = dirname(name);
  }

  async read(report: Report): Promise<SourceContent> {
    const isCalledXml = /^cluster\.conf|\.xml$/.test(basename(this.name));
    const found = await this.text(isCalledXml);
    if (isXml(found.text, isCalledXml)) {
      const { parseClusterXml } = await import('../cluster-conf/xml.js');
      return { cluster: parseClusterXml(found.text, this.name, report) };
    }
    warnOfEncoding(found, this.name, report);
    const bare = withoutTrailingComments(found.bytes);
    const allowsComments = !bare.equals(found.bytes) && isOpenaisFile(parseCorosyncConf(bare, this.name, new Report()));
    const root = parseCorosyncConf(allowsComments ? bare : found.bytes, this.name, report);
    // Corosync 3 ignores service.d, so beside a file with a nodelist it may be a leftover.
    const dropIns = isOpenaisFile(root) ? await readDropIns(this.directory, 'service', report) : [];
    return { root: { ...root, items: [root, ...dropIns].flatMap(({ items }) => items) } };
  }

  private async text(isCalledXml: boolean): Promise<ConfigFile & { readonly text: string }> {
    try {
      const found = await readConfigFile(this.name, isCalledXml ? MAX_XML_BYTES : MAX_FILE_BYTES);
      const text = decodeConfig(found.bytes);
      const size = Buffer.byteLength(text);
      if (size > MAX_XML_BYTES && isXml(text, isCalledXml)) throw tooLarge(size, MAX_XML_BYTES);
      return { ...found, text };
    } catch (error) {
      const advice = this.environment.anyHost === true ? 'name another file' : 'write it, or name another with -c FILE';
      const text = `the configuration cannot be read: ${(error as Error).message}; ${advice}`;
      throw new ConfigError([{ origin: { file: this.name, line: 0 }, stage: 'parse', key: '', text }]);
    }
  }
}

/** The file name decides if the content is ambiguous, such as a nearly empty file or text above the root element. */
export function isXml(text: string, isCalledXml: boolean): boolean {
  return /^\s*<|^[ \t]*<(?:cluster|\?xml)[\s>]/m.test(text) || (isCalledXml && !text.includes('{'));
}
