import { writeReference } from './reference.js';

// npx tsx spec-tests/core/daemon/config/write-reference.ts
await writeReference();
