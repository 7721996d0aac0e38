import { agreedWindows, oneSilentAboutWindows } from '../changes.js';
import type { Mutation } from '../mutation.js';

const ENGINE = 'core/services/tuning/engine.ts';
const WINDOWS = ['windows', 'service state'];

/** Bugs in window negotiation. */
export const windowMutations: readonly Mutation[] = [
  {
    id: 'windows-before-all-agreed',
    breaks: 'a ring is tuned when all its members have said what they can (core/totem/performance.md)',
    file: ENGINE,
    find: 'if (this.announcements.size === configuration.members.length) this.agree(configuration);',
    replace: 'this.agree(configuration);',
    properties: WINDOWS,
    change: oneSilentAboutWindows,
  },
  {
    id: 'windows-of-one-alone',
    breaks: 'all members use the same values (core/totem/performance.md)',
    file: ENGINE,
    find: 'windowSize: Math.min(...all.map(({ windowSize }) => windowSize)),',
    replace: 'windowSize: this.announcements.get(dependencies.ring.nodeId)!.windowSize,',
    properties: WINDOWS,
  },
  {
    id: 'windows-outlive-their-ring',
    breaks: 'each ring begins with the configured values (core/totem/performance.md)',
    file: 'core/totem/srp/flow-control.ts',
    find: 'this.alone = ALONE_VISITS;\n    this.agreed = undefined;',
    replace: 'this.alone = ALONE_VISITS;',
    properties: WINDOWS,
    change: agreedWindows,
  },
];
