import { CLUSTER, type EntityClass } from './directives.js';
import { formatOf } from './text.js';

const settingsOf = (of: EntityClass): EntityClass['directives'] => [
  ...of.directives,
  ...of.children.flatMap(settingsOf),
];
const NUMBERS = new Set(
  settingsOf(CLUSTER).flatMap(({ amf, kind }) => (kind === 'count' || kind === 'milliseconds' ? amf : [])),
);
/** With 0, these take the component's default timeout. */
const TIMEOUT =
  /^saAmfComp(?:Instantiate|Terminate|Cleanup|TerminateCallback|CSISetCallback|CSIRmvCallback|QuiescingComplete)Timeout$/;
/** openais replaces a startup timeout of 0 with this one. */
const STARTUP_TIMEOUT_MS = 5000;
/** Each line of these adds to a list. */
const REPEATING = ['safAmfCSAttrName', 'saAmfCSIDependency'];
const LIST = /^\s*(?:\w+\s*\{|safCSIAttr\s*=)/;

/**
 * Rewrites the liberties of openais's amf.conf. Every member parses the text that one node has read, and those of 0.7.0 must get the
 * same result. Other formats stay as they are.
 */
export function portableText(text: string): string {
  return formatOf(text) === 'amf.conf' ? withHostsOfNodes(withPlainSettings(text)) : text;
}

/** In openais 0.80, a node has the name of its host. */
function withHostsOfNodes(text: string): string {
  if (/^[ \t]*saAmfNodeClmNode/m.test(text)) return text;
  return text.replace(/^[ \t]*safAmfNode[ \t]*=[ \t]*([^\s{]+)[ \t]*\{/gm, '$&\nsaAmfNodeClmNode = $1');
}

/** openais reads a line only up to a closing brace or the end of a number, and takes the last of two settings. */
function withPlainSettings(text: string): string {
  // The line ends stay, at the odd positions.
  const lines = text.split(/(\r\n|\n|\r)/);
  /** For each open block, the position of each setting. A list has none. */
  const open: (Map<string, number> | undefined)[] = [];
  lines.forEach((line, at) => {
    const [, name, value = ''] = /^\s*(\w+)\s*=(.*)$/.exec(line) ?? [];
    const settings = open.at(-1);
    if (/^\s*\}\s*(?:#|\/\/|$)/.test(line)) {
      if (line.trim() !== '}') lines[at] = line.slice(0, line.indexOf('}') + 1);
      open.pop();
    } else if (settings === undefined && open.length > 0) return;
    else if (/^\s*\w.*\{$/.test(line.trimEnd())) open.push(LIST.test(line) ? undefined : new Map());
    else if (name !== undefined && settings !== undefined && !REPEATING.includes(name)) {
      if (settings.has(name)) lines[settings.get(name)!] = '';
      settings.set(name, at);
      if (NUMBERS.has(name)) lines[at] = numberLine(line, name, value);
    }
  });
  return lines.join('');
}

function numberLine(line: string, name: string, value: string): string {
  const [, number, comment] = /^\s*(\d+)\s*(?:(#|\/\/)|$)/.exec(value) ?? [];
  if (Number(number) === 0 && TIMEOUT.test(name)) return '';
  if (Number(number) === 0 && name === 'saAmfClusterStartupTimeout') return `${name} = ${STARTUP_TIMEOUT_MS}`;
  return comment === undefined ? line : line.slice(0, line.indexOf(comment)).trimEnd();
}
