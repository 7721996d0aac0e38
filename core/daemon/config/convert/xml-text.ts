import type { ClusterElement } from '../cluster-conf/element.js';

const ESCAPES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };

/** A tree of elements as the text of a cluster.conf. */
export function clusterConfText(cluster: ClusterElement): string {
  return `<?xml version="1.0"?>\n${elementText(cluster, '')}`;
}

function elementText({ name, attributes, children }: ClusterElement, indent: string): string {
  const start = [name, ...[...attributes].map(([key, { value }]) => `${key}="${escaped(value)}"`)].join(' ');
  if (children.length === 0) return `${indent}<${start}/>\n`;
  return `${indent}<${start}>\n${children.map((child) => elementText(child, `${indent}\t`)).join('')}${indent}</${name}>\n`;
}

/** XML parsers normalize unescaped tabs and newlines to spaces. */
function escaped(value: string): string {
  return value.replace(/[&<>"\t\r\n]/g, (char) => ESCAPES[char] ?? `&#${char.charCodeAt(0)};`);
}
