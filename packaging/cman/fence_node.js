#!/usr/bin/env node
import '../../dist/core/cli/node-version.js';

const { main } = await import('../../dist/plugins/cman/cli/tools/main.bundle.js');
await main('fence_node');
