import { expect } from 'chai';
import { DIRECTIVES } from '../../../core/base/directives/index.js';
import { quotedIn, rowsOf, sectionOf } from './pages.js';

/** Reads the page as a user does. A comparison with its generator would miss what the generator leaves out. */
function documented(keysOf: (section: string) => readonly string[]): string[] {
  const [, ...sections] = sectionOf('reference/configuration.md', 'Directives').split(/^### /m);
  return sections.flatMap((section) => {
    const path = section.split('\n')[0]!.match(/\w+/g)!.join('.');
    return keysOf(section)
      .flatMap(quotedIn)
      .map((key) => `${path}.${key}`);
  });
}

const pathsOf = (isIgnored: boolean): string[] =>
  DIRECTIVES.filter(({ status }) => (status === 'ignored') === isIgnored).map(({ path }) => path);

describe('docs/reference/configuration.md', () => {
  it('describes each directive in its section, and no others', () => {
    const described = documented((section) => rowsOf(section).map(([keys]) => keys!));
    const inherited = documented((section) => section.match(/^These keys override .*/gm) ?? []);
    expect([...described, ...inherited]).to.have.members(pathsOf(false));
  });

  it('lists each ignored directive in its section, and no others', () => {
    expect(documented((section) => section.match(/^Chorale ignores .*/gm) ?? [])).to.have.members(pathsOf(true));
  });
});
