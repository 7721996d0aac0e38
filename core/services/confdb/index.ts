import { CsErrorCode } from '../../base/errors.js';
import { SERVICE_IDS } from '../../base/service-table.js';
import { engineModule } from '../../host/contract/engine-module.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { ADMINISTERED } from '../../host/contract/roles.js';
import { turnsOf } from '../../host/turns/scheduler.js';
import { textOf } from '../cmap/protocol.js';
import { RELOAD_ERROR } from '../cfg/engine.js';
import { corePlugin } from '../core-plugin.js';
import { CFG, CMAP } from '../tokens.js';
import { ConfdbEngine } from './engine.js';
import type { Reload } from './handle-session.js';
import type { ConfdbDefaults } from './sources.js';

export function confdbPlugin(defaults: () => ConfdbDefaults): Plugin {
  return corePlugin(SERVICE_IDS.confdb, 'confdb', {
    module: engineModule({
      uses: { cmap: CMAP, cfg: CFG },
      provides: [ADMINISTERED],
      create: (context, { cmap: { map, statistics, writes }, cfg }) => {
        const reload: Reload = (done) =>
          cfg.reloadHere((error, problem) => {
            if (error === CsErrorCode.OK) return done();
            const published = map.get(RELOAD_ERROR);
            done(problem ?? (published ? textOf(published) : 'the reload has failed: see the log of this node'));
          });
        return new ConfdbEngine({
          logger: context.log,
          turns: turnsOf(context),
          map,
          statistics,
          writes,
          reload,
          defaults,
        });
      },
    }),
  });
}
