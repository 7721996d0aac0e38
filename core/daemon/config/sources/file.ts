import { dirname } from 'node:path';
import type { Environment } from '../environment.js';
import { ConfigError, type Report } from '../errors.js';
import { decodeConfig } from '../../../platform/text/decode.js';
import { MAX_FILE_BYTES, readConfigFile, warnOfEncoding } from '../../../platform/text/read-file.js';
import { MAX_XML_BYTES, checkSize, isCalledXml, isXml } from './content.js';
import type { ConfigSource } from './source.js';

/** A corosync.conf or a cluster.conf, regardless of the file name. */
export class FileSource implements ConfigSource {
  readonly directory: string;

  constructor(
    readonly name: string,
    private readonly environment: Environment,
  ) {
    this.directory = dirname(name);
  }

  async read(report: Report): Promise<Buffer> {
    const hasXmlName = isCalledXml(this.name);
    try {
      const found = await readConfigFile(this.name, hasXmlName ? MAX_XML_BYTES : MAX_FILE_BYTES);
      const text = decodeConfig(found.bytes);
      checkSize(text, hasXmlName);
      if (!isXml(text, hasXmlName)) warnOfEncoding(found, this.name, report);
      return found.bytes;
    } catch (error) {
      const advice = this.environment.anyHost === true ? 'name another file' : 'write it, or name another with -c FILE';
      const text = `the configuration cannot be read: ${(error as Error).message}; ${advice}`;
      throw new ConfigError([{ origin: { file: this.name, line: 0 }, stage: 'parse', key: '', text }]);
    }
  }
}
