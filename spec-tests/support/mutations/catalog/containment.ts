import { mutationsOf } from '../mutation.js';

const mutation = mutationsOf('containment', 'core', 'containment');
const breaking = (promise: string) => (id: string, file: string, find: string, replace: string) =>
  mutation(id, promise, file, find, replace, [promise]);

const ofStart = breaking('a faulty grant grants nothing, warns, and stops no start');
const ofReload = breaking('a deleted user loses its grant, and stops no reload');
const ofSync = breaking('an engine that does not finish its synchronization is isolated');
const ofSteps = breaking('an engine whose steps do not end is isolated');
const ofLimit = breaking('long steps end only when the ring waits for them');

/** Bugs that let one application's fault reach the others. */
export const containmentMutations = [
  ofStart('refuses-to-start', 'daemon/config/running-host.ts', 'tolerates: () => true', 'tolerates: () => false'),
  ofStart('grants-a-faulty-section', 'daemon/config/access.ts', '? withoutRights(one) : one', '? one : one'),
  ofReload('refuses-a-deleted-user', 'daemon/config/running-host.ts', 'isLocal === true', 'isLocal === null'),
  ofReload(
    'takes-an-outage-for-a-deletion',
    'daemon/config/running-host.ts',
    'isLocal === true',
    'isLocal !== undefined',
  ),
  ofReload(
    'takes-a-timeout-for-a-deletion',
    'daemon/config/running-host.ts',
    "nameInUse('uid', name)?.id",
    'undefined',
  ),
  ofSync('waits-for-a-silent-engine', 'host/sync/sync-wait.ts', '>= SILENT_MS', '>= Infinity'),
  ofSteps('has-no-limit-on-steps', 'host/loading/plugin-instance.ts', 'new WorkLimit(node.clock)', 'undefined'),
  ofLimit('blocks-the-event-loop', 'host/turns/inbox.ts', 'this.isFinishing = true;', ''),
  ofLimit('counts-earlier-work', 'host/turns/work-limit.ts', 'this.elapsedMs = 0;', ''),
];
