import { Property } from '../../../fence/search/properties.js';
import type { Mutation } from '../mutation.js';

export const amfRetentionMutations: readonly Mutation[] = [
  {
    id: 'amf-retention-forgotten',
    breaks: 'a node that has kept work through a loss of quorum does not announce that it runs nothing',
    file: 'plugins/amf/node/duty.ts',
    find: 'if (units.length === 0) command(Operations.serving',
    replace: 'if (units.length >= 0) command(Operations.serving',
    properties: [Property.ONE_COPY],
    runs: 'fence-history',
    history: 'majority 3 off amf 5000 1 leases: outage 1 5000',
  },
];
