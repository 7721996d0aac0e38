// The entry of a service's thread. The rest of its code is a script with a code cache, because calls wait while a thread starts.
import { offerLibraries, runBundle } from '../../../../daemon/loader/load.js';
import * as heldFiles from '../../../../platform/held-files.js';

type Modules = Record<string, object>;

const given = { '../../platform/held-files.js': heldFiles };
const { shared, libraries } = runBundle<{ shared: Modules; libraries: Modules }>('service', given);
offerLibraries(shared, libraries);
