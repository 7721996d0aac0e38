import { resolve } from 'node:path';
import { expect } from 'chai';
import { ESLint } from 'eslint';

const LEVELS = 'chorale/allowed-imports';

/** A file, its text, and the rule that rejects it. */
const CASES: Readonly<Record<string, readonly (readonly [string, string, string?])[]>> = {
  'imports lead to earlier folders': [
    ['core/totem/a.ts', "import '../base/ring.js';"],
    ['core/totem/a.ts', "import '../host/router.js';", LEVELS],
    ['core/host/a.ts', "import '../totem/totem.js';", LEVELS],
    ['core/daemon/config/a.ts', "export type * from '../../features/satellites/server/messages.js';", LEVELS],
    ['core/daemon/a.ts', "await import('../roles/index.js');", LEVELS],
    ['core/daemon/a.ts', "export type A = typeof import('../roles/index.js');", LEVELS],
    ['core/daemon/a.ts', "import 'chorale/rings';", LEVELS],
    ['core/roles/a.ts', "import '../features/rings/daemon/part.js';"],
    ['core/roles/a.ts', "import 'chorale/lck';", LEVELS],
    ['core/sdk/testing/a.ts', "import '../../../spec-tests/support/wait.js';", LEVELS],
    ['core/unlisted/a.ts', "import '../totem/totem.js';", LEVELS],
  ],
  'the parts of a service or a feature have their own rules': [
    ['core/services/cpg/a.ts', "import 'node:fs';", 'no-restricted-imports'],
    ['core/services/cpg/a.ts', "import '../../client/connect.js';", LEVELS],
    ['core/services/cpg/client/a.ts', "import 'node:fs'; import '../protocol.js';"],
    ['core/services/cpg/client/a.ts', "import '../engine.js';", LEVELS],
    ['core/features/rings/protocol/a.ts', "import '../../../host/contract/plugin.js';", LEVELS],
    ['core/features/rings/client/a.ts', "import '../protocol/rings.js';"],
    ['core/features/rings/client/a.ts', "import '../wide/index.js';", LEVELS],
    ['core/features/rings/wide/a.ts', "import '../../../daemon/config/model.js';", LEVELS],
    ['core/features/rings/daemon/a.ts', "import '../../../daemon/config/model.js';"],
    ['core/features/rings/cli/a.ts', "import '../../../daemon/parts/part.js';", LEVELS],
    ['core/features/management/engine/a.ts', "import 'node:fs';", 'no-restricted-imports'],
    ['core/features/cluster-map/engine/a.ts', "import 'fs';", 'no-restricted-imports'],
    ['core/features/satellites/server/a.ts', 'Date.now();', 'no-restricted-properties'],
  ],
  'features and plugins are independent': [
    ['core/features/coordination/engine/a.ts', "import '../../rings/wide/topics.js';"],
    ['core/features/coordination/engine/a.ts', "import '../../cluster-map/engine/index.js';", LEVELS],
    ['core/features/rings/wide/a.ts', "import '../../satellites/link/keys.js';", LEVELS],
    ['plugins/lck/a.ts', "import 'chorale/sdk/engine';"],
    ['plugins/lck/a.ts', "import '../../../core/sdk/index.js';", LEVELS],
    ['plugins/lck/a.ts', "import '../msg/index.js';", LEVELS],
    ['plugins/lck/a.ts', "import 'chorale/cpg';", LEVELS],
  ],
};

describe('the linter', () => {
  const eslint = new ESLint({
    cwd: resolve(import.meta.dirname, '../../..'),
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
