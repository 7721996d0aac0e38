import { readAmfConf } from './amf-conf.js';
import { Builder } from './build.js';
import { checkProxies, checked, type Reject } from './check.js';
import { readJson } from './json.js';
import { MAX_FILE_BYTES } from './limits.js';
import { checkSingleSection, readSections } from './sections.js';
import { ALL_NODES, expandShorthands } from './short-forms.js';
import { formatOf } from './text.js';
import { AmfConfigurationError, type Entry } from './tree.js';
import type { ClusterConfiguration } from './types.js';

export { AmfConfigurationError } from './tree.js';
export type * from './types.js';

/**
 * Parses an AMF configuration: JSON, openais's amf.conf, or the `amf` section of a corosync.conf. Throws an AmfConfigurationError with
 * the line number.
 */
export function readConfiguration(text: string, file: string): ClusterConfiguration {
  return read(text, file).configuration;
}

/** Like `readConfiguration`, with the nodes that `"nodes": "*"` stands for. */
export function readForNodes(text: string, file: string, nodes?: readonly string[]): ClusterConfiguration {
  return read(text, file, nodes).configuration;
}

/** Like `readConfiguration`, but also rejects mistakes that a daemon tolerates because a stored configuration may have them. */
export function checkConfiguration(text: string, file: string, warn?: (text: string) => void): ClusterConfiguration {
  const { configuration, reject, warnings } = read(text, file);
  checkProxies(configuration, reject);
  if (formatOf(text) === 'sections') checkSingleSection(text, file);
  for (const warning of warnings) warn?.(warning);
  return configuration;
}

interface Read {
  readonly configuration: ClusterConfiguration;
  readonly reject: Reject;
  readonly warnings: readonly string[];
}

function read(text: string, file: string, nodes: readonly string[] = [ALL_NODES]): Read {
  const { length } = new TextEncoder().encode(text);
  if (length > MAX_FILE_BYTES) {
    throw new AmfConfigurationError(
      file,
      1,
      `it has ${length} bytes, and the limit is ${MAX_FILE_BYTES}: remove indentation or comments`,
    );
  }
  try {
    return parse(text.replace(/^\uFEFF/, ''), file, nodes);
  } catch (error) {
    // The stack has overflowed.
    if (error instanceof RangeError)
      throw new AmfConfigurationError(file, 1, 'it is nested too deeply: check its brackets');
    throw error;
  }
}

function parse(plain: string, file: string, nodes: readonly string[]): Read {
  const format = formatOf(plain);
  if (format === 'amf.conf') {
    const [cluster, ...more] = readAmfConf(plain, file);
    if (more.length > 0) throw new AmfConfigurationError(file, more[0]!.line, 'there are two clusters: keep one');
    return made(cluster!.name!, cluster!.line, cluster!.entries!, file, true);
  }
  const entries = format === 'json' ? readJson(plain, file) : readSections(plain, file);
  if (entries === undefined) {
    const what = 'no AMF configuration found: give JSON, a section "amf { ... }", or safAmfCluster = NAME { ... }';
    throw new AmfConfigurationError(file, 1, what);
  }
  const name = entries.find(({ key }) => key === 'name');
  const rest = expandShorthands(
    entries.filter((entry) => entry !== name),
    file,
    nodes,
  );
  return made(name === undefined ? 'cluster' : String(name.value), 1, rest, file, false);
}

function made(name: string, line: number, entries: readonly Entry[], file: string, strict: boolean): Read {
  const builder = new Builder(file, strict);
  const cluster = builder.cluster(name, line, entries);
  const reject: Reject = (names, problem) => {
    const place = placeOf(entries, names) ?? line;
    throw new AmfConfigurationError(file, place, `${names.join('/')}: ${problem}`);
  };
  return { configuration: checked(cluster, reject), reject, warnings: builder.warnings };
}

/** The line of the entity with this path, or of its nearest ancestor that is in the file. */
function placeOf(entries: readonly Entry[], names: readonly string[]): number | undefined {
  const [first, ...rest] = names;
  const found = entries.find(({ name }) => name === first);
  return found && (placeOf(found.entries ?? [], rest) ?? found.line);
}
