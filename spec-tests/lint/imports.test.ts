import { resolve } from 'node:path';
import { expect } from 'chai';
import { ESLint } from 'eslint';

const LEVELS = 'chorale/allowed-imports';

/** A file, its text, and the rule that rejects it. */
const CASES: Readonly<Record<string, readonly (readonly [string, string, string?])[]>> = {
  'imports go down the levels': [
    ['core/totem/a.ts', "import '../base/ring.js';"],
    ['core/host/a.ts', "import '../totem/totem.js';", LEVELS],
    ['core/config/a.ts', "export type * from '../satellites/server/messages.js';", LEVELS],
    ['core/daemon/a.ts', "await import('../roles/index.js');", LEVELS],
    ['core/daemon/a.ts', "export type A = typeof import('../roles/index.js');", LEVELS],
    ['core/cli/commands/a.ts', "import 'chorale/rings';", LEVELS],
    ['core/roles/a.ts', "import '../rings/daemon/part.js';"],
    ['core/roles/a.ts', "import 'chorale/lck';", LEVELS],
    ['core/sim/a.ts', "import '../../spec-tests/support/wait.js';", LEVELS],
    ['core/unlisted/a.ts', "import '../totem/totem.js';", LEVELS],
  ],
  'the folders of a feature have their own levels': [
    ['core/rings/protocol/a.ts', "import '../../host/plugin.js';", LEVELS],
    ['core/rings/client/a.ts', "import '../protocol/rings.js';"],
    ['core/rings/client/a.ts', "import '../wide/index.js';", LEVELS],
    ['core/rings/wide/a.ts', "import '../../config/model.js';", LEVELS],
    ['core/rings/daemon/a.ts', "import '../../config/model.js';"],
    ['core/rings/cli/a.ts', "import '../../daemon/parts/part.js';", LEVELS],
    ['core/management/engine/a.ts', "import 'node:fs';", 'no-restricted-imports'],
    ['core/cluster-map/engine/a.ts', "import 'fs';", 'no-restricted-imports'],
    ['core/satellites/server/a.ts', 'Date.now();', 'no-restricted-properties'],
  ],
  'features and plugins are independent': [
    ['core/coordination/engine/a.ts', "import '../../rings/wide/topics.js';"],
    ['core/coordination/engine/a.ts', "import '../../cluster-map/engine/index.js';", LEVELS],
    ['core/rings/wide/a.ts', "import '../../satellites/link/keys.js';", LEVELS],
    ['plugins/lck/a.ts', "import 'chorale/sdk/engine';"],
    ['plugins/lck/a.ts', "import '../../core/sdk/index.js';", LEVELS],
    ['plugins/lck/a.ts', "import '../msg/index.js';", LEVELS],
    ['plugins/lck/a.ts', "import 'chorale/cpg';", LEVELS],
  ],
};

describe('the linter', () => {
  const eslint = new ESLint({
    cwd: resolve(import.meta.dirname, '../..'),
    ruleFilter: ({ ruleId }) => !ruleId.startsWith('@'),
  });

  for (const [title, cases] of Object.entries(CASES)) {
    it(`checks that ${title}`, async () => {
      for (const [filePath, text, ...rules] of cases) {
        const [result] = await eslint.lintText(text, { filePath });
        const broken = result!.messages.map(({ ruleId }) => ruleId);
        expect(broken, `${filePath}: ${text}`).to.deep.equal(rules);
      }
    });
  }
});
