import { readFileSync } from 'node:fs';
import { expect } from 'chai';

/** Users extend these classes. In JavaScript, a member of theirs would silently replace a `private` one of the same name. */
const BASE_CLASSES = [
  'core/client/ais/library.ts',
  'core/client/rpc/client.ts',
  'core/replication/replicated-engine.ts',
  'core/replication/durable/durable-engine.ts',
  'core/replication/sessions/session-engine.ts',
];

describe("the SDK's base classes", () => {
  it('keep their private members under # names', () => {
    for (const file of BASE_CLASSES) {
      const source = readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8');
      expect(source.match(/(^ +|\()private .*/gm), file).to.equal(null);
    }
  });
});
