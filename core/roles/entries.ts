/** The root of the daemon's bundle. The bundle evaluates all entries at once, so their modules must start nothing. */
export const daemon = () => import('./daemon-main.js');
export const embedded = () => import('./embedded-main.js');
export const replay = () => import('./replay/index.js');
