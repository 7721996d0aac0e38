import { writeFileSync } from 'node:fs';
import { GENERATED } from './generated.js';

// npx tsx spec-tests/core/daemon/monitoring/write.ts
for (const [path, text] of Object.entries(GENERATED))
  writeFileSync(new URL(`../../../../${path}`, import.meta.url), text);
