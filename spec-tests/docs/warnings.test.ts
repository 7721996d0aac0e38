import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import ts from 'typescript';
import { warningsOf } from '../../core/protocol/node-warnings.js';
import { WARNED } from '../cli/warnings.js';

const ROOT = resolve(import.meta.dirname, '../..');
const PAGE = readFileSync(join(ROOT, 'docs/operating/warnings.md'), 'utf8');
const ROWS = [...PAGE.matchAll(/^\| `(.*?)` \|/gm)].map(([, row]) => row!);
/** The files with warning texts; the last has those that the ring reports. */
const SOURCES = [
  'core/protocol/node-warnings.ts',
  'core/host/name-warnings.ts',
  'core/host/workload.ts',
  'core/management/engine/index.ts',
  'core/rings/backbone/view.ts',
  'core/rings/wide/status.ts',
  'plugins/amf/warnings.ts',
  'plugins/fence/warnings.ts',
  'plugins/rgmanager/warnings.ts',
  'core/replication/durable/status.ts',
  'core/replication/durable/leased-quorum.ts',
  'core/monitoring/overview/plugin-views.ts',
  'core/services/cpg/holds.ts',
  'core/services/maintenance/warnings.ts',
  'core/totem/srp/receive-stall.ts',
];

/** The constant phrases of a text, ignoring single words. */
const partsOf = (text: string): string[] =>
  text
    .split(/…|[:;] /)
    .map((part) => part.trim())
    .filter((part) => /\w \w/.test(part));

/** The constant phrases of all strings in a source file. */
function textsOf(file: string): string[] {
  const texts: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isStringLiteralLike(node) || ts.isTemplateHead(node) || ts.isTemplateMiddleOrTemplateTail(node)) {
      texts.push(node.text);
    }
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile(file, readFileSync(join(ROOT, file), 'utf8'), ts.ScriptTarget.Latest));
  return texts.flatMap(partsOf);
}

describe('docs/operating/warnings.md', () => {
  const texts = SOURCES.flatMap(textsOf);

  it('has every warning of the sources', () => {
    expect(texts).to.have.length.above(30);
    expect(texts.filter((text) => !PAGE.includes(text))).to.deep.equal([]);
  });

  it('has no other ones', () => {
    for (const part of ROWS.flatMap(partsOf)) {
      expect(
        texts.some((text) => part.includes(text)),
        part,
      ).to.equal(true);
    }
  });

  for (const [what, seen] of WARNED) {
    it(`explains ${what} in one place`, () => {
      const [warning] = warningsOf(seen);
      const fitting = ROWS.filter((row) => {
        const pattern = row.replace(/[.*+?^${}()|[\]\\]/g, '\\$&').replaceAll('…', '.+');
        return new RegExp(`^${pattern}$`).test(warning!);
      });
      // The fixture's ring trouble is an arbitrary text.
      expect(fitting, warning).to.have.length(seen.status.trouble === undefined ? 1 : 0);
    });
  }
});
