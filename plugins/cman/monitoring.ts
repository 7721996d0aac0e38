import { withWarnings, type PluginMonitoring } from 'chorale/sdk/engine';
import type { CmanEngine } from './engine.js';
import { monitoring as ofDisk } from './qdisk/monitoring.js';

export const monitoring: PluginMonitoring<CmanEngine> = {
  ...ofDisk,
  status(engine) {
    const disk = ofDisk.status!(engine);
    return { ...disk, ...withWarnings([...engine.conditions, ...(disk.conditions ?? [])]) };
  },
};
