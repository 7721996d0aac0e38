import type * as Chorale from 'chorale';

const BUILT = new URL('../../../../dist/core/features/coordination/client/index.js', import.meta.url);

/** From the build, whose threads load the bundle. A node from the sources takes seconds to start. */
export const { connect, startNode } = (await import(BUILT.href)) as typeof Chorale;
