/** The root of the daemon's bundle. The modules of an entry are evaluated when it is first called. */
export const daemon = () => import('../../roles/daemon-main.js');
export const embedded = () => import('../../roles/embedded-main.js');
export const replay = () => import('../../roles/replay/index.js');
