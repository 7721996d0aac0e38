import type { Command } from 'commander';
import { printable } from '../../../base/printable.js';
import type { CommandContext } from '../../../client/command/command-io.js';
import { failed, usage } from '../../../client/command/context.js';
import { needForce } from '../../../client/command/input.js';
import { done, withJson, type JsonOption } from '../../../client/command/options.js';
import type { Cluster } from '../client/index.js';
import { repairTimers } from '../client/service-contents.js';
import { selectTimers, stateOf, withSelection, type Selection } from './timer-selection.js';
import { withDefinedService } from './with-service.js';

const SELECTION = 'Give a key, or select with --prefix and --state as in "chorale service timers".';
const REPAIRS = [
  [
    'retry',
    'run failed timers and effects again',
    'Runs timers and effects that have failed at least once now, with a new count of attempts.',
    'started again',
  ],
  [
    'drop',
    'cancel timers and effects',
    'Removes timers and effects, and aborts their runs. Neither "done" nor "failed" is called.',
    'removed',
  ],
] as const;

/** `chorale service retry` and `drop`. */
export function addRepairs(service: Command, { io, daemon }: CommandContext): void {
  for (const [action, summary, description, result] of REPAIRS) {
    const drops = action === 'drop';
    const command = withSelection(withJson(service.command(action)));
    if (drops) command.option('--force', 'needed for a selection, as opposed to one key');
    command
      .summary(summary)
      .description(`${description} ${SELECTION}`)
      .argument('<service>', 'the name of the service')
      .argument('[key]', 'the key of one timer')
      .option('--all', 'all timers that were set aside, as with --state failed')
      .action(
        async (
          name: string,
          key: string | undefined,
          options: JsonOption & Selection & { all?: true; force?: true },
        ) => {
          const { all, prefix, state = all && ['failed'] } = options;
          if ((key === undefined) === ((prefix ?? state) === undefined))
            throw usage('give either the key of a timer or --all, --prefix or --state');
          // An unset variable of a script must not cancel everything.
          if (prefix === '' && state === undefined)
            throw usage('--prefix is empty; to select all timers, give --state pending,retrying,failed');
          const count = await withDefinedService(daemon(), name, async (cluster) => {
            if (key !== undefined) return repairOne(cluster, name, key, drops);
            if (drops && !options.force) {
              let selected = 0;
              for await (const { entries } of selectTimers(cluster, name, { prefix, state }))
                selected += entries.length;
              if (selected > 0) needForce(`${selected} of the timers of service ${name} would never run`, options);
              return 0;
            }
            // Unlike the list of all timers, this needs no visit to the pending ones.
            if (prefix === undefined && String(state) === 'failed') return cluster.failedTimers(name)[action]('all');
            const { changed, missed } = await repairSelected(cluster, name, { prefix, state }, drops);
            if (drops && missed > 0) io.err(`${missed} more have ended meanwhile.`);
            return changed;
          });
          done(io, options, `${count} ${count === 1 ? 'timer' : 'timers'} ${result}`, { count });
          if (count === 0 && all && !options.state && !options.json)
            io.err(
              '--all selects the timers that were set aside. For those with attempts left, give --state retrying.',
            );
        },
      );
  }
}

async function repairOne(cluster: Cluster, service: string, key: string, drops: boolean): Promise<number> {
  if ((await repairTimers(cluster, service, [{ key, drops, includesPending: true }])) > 0) return 1;
  const cause = drops ? `has no timer "${key}"` : `has no failed timer "${key}"`;
  throw failed(printable(`service ${service} ${cause}: see "chorale service timers ${service}"`), 'NOT_FOUND');
}

async function repairSelected(cluster: Cluster, service: string, selection: Selection, drops: boolean) {
  let [selected, changed] = [0, 0];
  for await (const { entries } of selectTimers(cluster, service, selection)) {
    // A handler may have started the key of a failed timer again since it was listed.
    const repairs = entries.map((entry) => ({
      key: entry.key,
      drops,
      includesPending: stateOf(entry).state === 'pending',
    }));
    selected += repairs.length;
    changed += await repairTimers(
      cluster,
      service,
      repairs.filter(({ includesPending }) => drops || !includesPending),
    );
  }
  return { changed, missed: selected - changed };
}
