import { sum } from '../../../base/sum.js';
import type { PluginStatus } from '../../../client/protocol/node-status.js';
import type { Style } from '../../../client/command/style.js';
import { right, tableLines } from '../../../client/command/table.js';

const COLUMNS = ['service', right('id'), 'version', 'state', right('clients'), right('received'), right('sent'), ''];

/** The table of services, with errors in the last column. */
export function pluginTable(services: readonly PluginStatus[], style: Style): string[] {
  const rows = services.map((one) => {
    const trouble = [
      ...(one.bugs > 0 ? [style.yellow(`${one.bugs} bugs`)] : []),
      ...(one.failure === undefined ? [] : [style.red(one.failure)]),
    ];
    const counts = [`${one.clients}`, `${sum(one.rx)}`, `${sum(one.tx)}`];
    return [one.service, `${one.id}`, one.version, stateText(one.state, style), ...counts, trouble.join('  ')];
  });
  return tableLines(COLUMNS, rows, style);
}

function stateText(state: string, style: Style): string {
  return state === 'running' ? style.green(state) : state === 'failed' ? style.red(state) : style.yellow(state);
}
