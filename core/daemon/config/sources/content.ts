import { basename } from 'node:path';
import { decodeConfig } from '../../../platform/text/decode.js';
import { tooLarge } from '../../../platform/text/read-file.js';
import { readDropIns } from '../drop-ins.js';
import { Report } from '../errors.js';
import { withoutTrailingComments } from '../openais/comments.js';
import { isOpenaisFile } from '../openais/detect.js';
import { parseCorosyncConf } from '../parser.js';
import type { ConfigSource, SourceContent } from './source.js';

/** Lower than the limit for corosync.conf, because a tree takes more memory than lines. */
export const MAX_XML_BYTES = 1024 * 1024;

/** Reads a source, and parses its text. Rejects with a ConfigError. */
export async function contentOf(source: ConfigSource, report: Report): Promise<SourceContent> {
  const { name, directory } = source;
  const bytes = await source.read(report);
  if (!(bytes instanceof Uint8Array)) return bytes;
  const text = decodeConfig(bytes);
  if (isXml(text, isCalledXml(name))) {
    const { parseClusterXml } = await import('../cluster-conf/xml.js');
    return { cluster: parseClusterXml(text, name, report) };
  }
  const bare = withoutTrailingComments(bytes);
  const allowsComments = !bare.equals(bytes) && isOpenaisFile(parseCorosyncConf(bare, name, new Report()));
  const root = parseCorosyncConf(allowsComments ? bare : bytes, name, report);
  // Corosync 3 ignores service.d, so beside a file with a nodelist it may be a leftover.
  if (!isOpenaisFile(root)) return { root };
  const dropIns = directory === undefined ? [] : await readDropIns(directory, 'service', report);
  const whole = { ...root, items: [root, ...dropIns].flatMap(({ items }) => items) };
  const { clusterOfSections, hasClusterSection } = await import('../openais/cluster-section.js');
  return hasClusterSection(whole) ? { cluster: clusterOfSections(whole, report) } : { root: whole };
}

export const isCalledXml = (name: string): boolean => /^cluster\.conf|\.xml$/.test(basename(name));

/** The file name decides if the content is ambiguous, such as a nearly empty file or text above the root element. */
export function isXml(text: string, hasXmlName: boolean): boolean {
  return /^\s*<|^[ \t]*<(?:cluster|\?xml)[\s>]/m.test(text) || (hasXmlName && !text.includes('{'));
}

/** @throws Error if the text is too long for its format */
export function checkSize(text: string, hasXmlName: boolean): void {
  const size = Buffer.byteLength(text);
  if (size > MAX_XML_BYTES && isXml(text, hasXmlName)) throw tooLarge(size, MAX_XML_BYTES);
}
