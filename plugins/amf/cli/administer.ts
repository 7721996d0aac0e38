import { setTimeout as sleep } from 'node:timers/promises';
import {
  CommandError,
  done,
  withJson,
  withService,
  type Command,
  type CommandContext,
  type JsonOption,
} from 'chorale/sdk/cli';
import { SaError } from 'chorale/sdk/library';
import { AdminOperation, type AmfTree } from '../index.js';
import { Operations } from '../protocol.js';
import { notStored } from './edit.js';
import { entityOf, shortOf } from './names.js';
import { openAmf, retried, type OpenAmf } from './open.js';
import { assertStopped, stateOf, unitsOf, type Application } from './outcome.js';
import { isPlain, summaryLines } from './summary-lines.js';

const POLL_MS = 50;
/** The tree can be large, so only every tenth poll reads it. */
const POLLS_PER_TREE = 10;
const NAME =
  'an application, a node, or a part such as "safSu=a,safSg=web,safApp=shop", or the end of its path: "web/a" or "a"';

const OPERATIONS = [
  ['lock', AdminOperation.LOCK, 'keep an application stopped, or work away from a node or an SU', 'is locked'],
  ['unlock', AdminOperation.UNLOCK, 'end a lock', 'is unlocked'],
  ['shutdown', AdminOperation.SHUTDOWN, 'quiesce gracefully, then lock', 'is shut down'],
  ['lock-instantiation', AdminOperation.LOCK_INSTANTIATION, 'terminate the components of a locked entity', 'has ended'],
  [
    'unlock-instantiation',
    AdminOperation.UNLOCK_INSTANTIATION,
    'start the components of a locked entity again',
    'runs again',
  ],
  ['restart', AdminOperation.RESTART, 'restart a component, or all components of an SU', 'is restarted'],
  ['swap', AdminOperation.SI_SWAP, 'swap the active and standby SUs of an SI', 'is swapped', 'safSi='],
  ['adjust', AdminOperation.SG_ADJUST, 'reassign the SIs of an SG to its best-ranked SUs', 'is adjusted', 'safSg='],
  [
    'repaired',
    AdminOperation.REPAIRED,
    're-enable a failed application, SU or node, and forget its failures',
    'is used again',
  ],
] as const;

/** The administrative operations of the specification. */
export function addOperations(amf: Command, context: CommandContext): void {
  for (const row of OPERATIONS) {
    const [name, , summary] = row;
    withJson(amf.command(name).description(summary).argument('<name>', NAME)).action((text: string, json: JsonOption) =>
      administer(row, text, json, context),
    );
  }
}

async function administer(
  [, operation, , result, kind]: (typeof OPERATIONS)[number],
  text: string,
  json: JsonOption,
  { io, daemon }: CommandContext,
): Promise<void> {
  const open: typeof openAmf = (where) => openAmf(where, (_severity, line) => json.json || io.out(io.style.dim(line)));
  let delay: string | undefined;
  try {
    await withService(daemon(), open, async (amf) => {
      const tree = await amf.tree();
      const name = entityOf(tree, text, kind);
      // The specification's names are for an operator who uses them, in the command or in the configuration.
      const isBrief = text !== name && applicationsOf(tree, name).every(isPlain);
      if (!isBrief) await amf.follow();
      const reply = await retried(() =>
        amf.perform(Operations.administer, { operation, name }).catch((error: unknown) => {
          if (error instanceof SaError) delay = error.advice;
          throw error;
        }),
      );
      for (const warning of notStored(reply)) io.err(`Warning: ${warning}`);
      await untilDone(
        amf,
        operation,
        name,
        (state) => (delay = `AMF is still carrying it out (${state}): see "chorale amf"`),
      );
      const rows = isBrief ? summaryLines(applicationsOf(await amf.tree(), name), io.style) : [];
      done(io, json, [...rows, `${isBrief ? text : name} ${result}`].join('\n'), { name });
    });
  } catch (error) {
    // The general text of a timeout blames the ring, but here the daemon has answered.
    if (!(error instanceof CommandError) || error.code !== 'CS_ERR_TIMEOUT' || delay === undefined) throw error;
    throw new CommandError(error.exitCode, `the command has timed out: ${delay}`, error.code);
  }
}

async function untilDone(
  amf: OpenAmf,
  operation: AdminOperation,
  name: string,
  waiting: (state: string) => void,
): Promise<void> {
  for (let polls = 1; !(await amf.isDone(operation, name)); polls++) {
    if (polls % POLLS_PER_TREE === 0) {
      const tree = await amf.tree();
      const applications = applicationsOf(tree, name);
      // A repair repeats the failed stop, so a unit that is in this state has failed again.
      if (operation === AdminOperation.REPAIRED) applications.forEach(assertStopped);
      waiting([...new Set(applications.map((one) => stateOf(tree, shortOf(one.name))))].join(', '));
    }
    await sleep(POLL_MS);
  }
}

/** The applications that an operation on this entity affects. */
function applicationsOf({ name: cluster, applications = [] }: Partial<AmfTree>, entity: string): Application[] {
  return applications.filter(
    (one) =>
      entity === cluster || `,${entity}`.endsWith(`,${one.name}`) || unitsOf(one).some(({ node }) => node === entity),
  );
}
