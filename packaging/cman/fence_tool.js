#!/usr/bin/env node
import { main } from '../../dist/plugins/cman/cli/tools/main.bundle.js';

await main('fence_tool');
