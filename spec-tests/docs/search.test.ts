import { readFileSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';

const DOCS = resolve(import.meta.dirname, '../../docs');

/** A search in the words of a Corosync administrator, and the page that answers it. */
const SEARCHES: readonly (readonly [words: string, page: string])[] = [
  ['split brain', 'concepts/quorum.md'],
  ['STONITH', 'operating/fencing.md'],
  ['two-node', 'concepts/quorum.md'],
  ['qdevice', 'operating/two-nodes.md'],
  ['failure detection', 'concepts/failure-detection.md'],
  ['sbd', 'concepts/failure-detection.md'],
  ['rolling upgrade', 'operating/rolling-upgrade.md'],
  ['migrating', 'operating/migrating.md'],
  ['add a node', 'operating/changing-a-cluster.md'],
  ['adding a node', 'operating/changing-a-cluster.md'],
  ['remove a node', 'operating/changing-a-cluster.md'],
  ['link priority', 'operating/links.md'],
  ['IGMP snooping', 'operating/troubleshooting.md'],
  ['firewall', 'operating/ports.md'],
  ['key rotation', 'operating/encryption.md'],
  ['redundant ring protocol', 'operating/links.md'],
  ['force quorum', 'operating/lost-quorum.md'],
  ['increase the token timeout', 'operating/tuning.md'],
  ['troubleshooting', 'operating/troubleshooting.md'],
  ['Retransmit List', 'operating/troubleshooting.md'],
  ['A processor failed', 'operating/troubleshooting.md'],
  ['jumbo frames', 'operating/troubleshooting.md'],
  ['logrotate', 'operating/logs.md'],
  ['Prometheus', 'operating/monitoring.md'],
  ['SNMP', 'operating/notifications.md'],
  ['corosync-cfgtool', 'reference/commands.md'],
  ['exit code', 'reference/errors.md'],
  ['back-pressure', 'internals/performance-mechanisms.md'],
];

const PAGES = readdirSync(DOCS, { recursive: true, encoding: 'utf8' })
  .filter((page) => page.endsWith('.md') && page !== 'README.md')
  .map((page) => ({ page, lines: readFileSync(join(DOCS, page), 'utf8').toLowerCase().split('\n') }));

/** Ranks as a site search does: a match in the title outweighs one in a heading, which outweighs one in the text. */
function bestPage(words: string): string | undefined {
  const weight = (line: string, index: number): number => (index === 0 ? 100 : line.startsWith('##') ? 10 : 1);
  // Link targets are not visible text.
  const matches = (line: string): boolean => line.replace(/\]\([^)]*\)/g, '').includes(words.toLowerCase());
  const [best] = PAGES.map(({ page, lines }) => ({
    page,
    score: lines.reduce((sum, line, index) => sum + (matches(line) ? weight(line, index) : 0), 0),
  })).sort((a, b) => b.score - a.score);
  return best!.score > 0 ? best!.page : undefined;
}

describe('searching the manual', () => {
  for (const [words, page] of SEARCHES) {
    it(`"${words}" ranks ${page} first`, () => expect(bestPage(words)).to.equal(page));
  }
});
