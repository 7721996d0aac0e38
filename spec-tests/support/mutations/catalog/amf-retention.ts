import { Property } from '../../../plugins/fence/search/properties.js';
import type { Mutation } from '../mutation.js';

export const amfRetentionMutations: readonly Mutation[] = [
  {
    id: 'amf-retention-forgotten',
    breaks: 'the model keeps the SUs that have outlasted a loss of quorum',
    file: 'plugins/amf/model/index.ts',
    find: 'if (!retained?.has(unit)) this.renew(unit);',
    replace: 'this.renew(unit);',
    properties: [Property.OUTLASTS],
    runs: 'fence-history',
    history: 'majority 3 off amf 5000 1 leases: outage 2 settle',
  },
];
