import { readFileSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';

const ROOT = resolve(import.meta.dirname, '../../..');
const FOLDERS = ['core', 'plugins', 'native', 'docs', 'examples', 'packaging', 'bench', 'spec-tests'];
const TEXT = /\.(ts|js|proto|cc|c|h|md|html|service)$/;
/** Generated files, records of releases and specifications, and this list. */
const EXEMPT =
  /^native\/(build|prebuilt)\/|node_modules|\.proto\.ts$|^spec-tests\/(system\/released|plugins\/ais\/tables|system\/docs\/vocabulary)/;
const TESTS = /^(spec-tests|bench)\/|\.test\.ts$/;

/** Words that the project has used in place of a standard term, each with that term. */
const AVOID: readonly (readonly [RegExp, string])[] = [
  // The C header for direct messages has such a constant, which is released.
  [/\b(?!CHORALE_DIRECT_)[A-Z_]+_(MOST|LEAST)\b|\bLONGEST_[A-Z]/, 'MAX_X or MIN_X'],
  [/time-outs?\b/i, 'timeout'],
  [/surroundings/i, 'dependencies'],
  [/\banew\b/i, 'again'],
  [/speech|\bspeakers?\b|\bbur(y|ies|ied)\b/i, 'proxy, proxy record, remove'],
  [/standstill|stands? still|stood still|\bdeaf\b/i, 'stall, pause, failed to receive'],
  [/\blifeline/i, 'liveness connection'],
  [/(?<!")\bpolite/i, 'graceful'],
  [/\bhasty\b|worthALine/i, 'a plain description'],
  [/\bstrangers?\b/i, 'unlisted node'],
  // One released signature has a parameter of this name.
  [/\bcompanions?\b(?!: readonly)/i, 'surviving member'],
  [/[a-z]Came\(/, 'onX for the handler of X'],
  [/directory server/i, 'LDAP server'],
  [/\bMOST\b/, 'MAX_X'],
  [/\b(const|let) usual\b|[(,] ?usual:|'usual'/, 'default'],
  [/[a-z]Came\b/, 'onX'],
  [/\b(ring|AEAD|satellite|CPG|AIS) sessions?\b/i, 'cipher session, satellite link, CPG connection or AIS handle'],
  [/\b(host|lock) leases?\b/i, 'ring lease or holder lease'],
  [/\bdurable logs?\b/i, 'write-ahead log'],
];
const AVOID_IN_PRODUCT: typeof AVOID = [
  ...AVOID,
  [/\bmend(s|ed)?\b(?!\()/i, 'repair'],
  [/\b(takes|carries) nothing\b/i, 'cannot be written, is down'],
  [/\/\*\* (What|Who|Those)\b/, 'a comment that names its subject'],
];

const FILES = [
  ...FOLDERS.flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((file) => `${folder}/${file}`),
  ),
  ...readdirSync(ROOT),
].filter((file) => TEXT.test(file) && !EXEMPT.test(file));

function findings(file: string, text: string): string[] {
  return (TESTS.test(file) ? AVOID : AVOID_IN_PRODUCT)
    .filter(([word]) => word.test(text))
    .flatMap(([word, term]) =>
      text.split('\n').flatMap((line, index) => {
        const found = word.exec(line);
        return found === null ? [] : `${file}:${index + 1}: "${found[0]}", write ${term}`;
      }),
    );
}

describe('the vocabulary', () => {
  it('names the file, the line and the standard term for a word to avoid', () => {
    expect(findings('a.ts', 'const a = 1;\nconst QUEUE_MOST = 2;')).to.deep.equal([
      'a.ts:2: "QUEUE_MOST", write MAX_X or MIN_X',
    ]);
  });

  it('keeps the type name Session for connect(), and for one released type of the AIS libraries', () => {
    const declaring = FILES.filter((file) => /^(core|plugins)\//.test(file)).filter((file) =>
      /\b((class|interface) Session\b|type Session ?[<=])/.test(readFileSync(join(ROOT, file), 'utf8')),
    );
    expect(declaring).to.have.members(['core/replication/sessions/part.ts', 'core/client/ais/library.ts']);
  });

  it('of the product, the manual and the tests has none of those words', () => {
    expect(FILES).to.have.length.above(500);
    const found = FILES.flatMap((file) => findings(file, readFileSync(join(ROOT, file), 'utf8')));
    expect(found, `\n${found.join('\n')}\n`).to.have.length(0);
  });
});
