/** The root of the daemon's bundle. The modules of an entry are evaluated when it is first called. */
export const daemon = () => import('../process/main.js');
export const embedded = () => import('../embedded/main.js');
