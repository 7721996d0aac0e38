/** `npm run bench -- calls`: times each call through each interface, over its sizes and with several callers. See README.md. */
import { Command } from 'commander';
import { LoopbackRing } from '../ais/loopback.js';
import { inCheckout } from '../checkout.js';
import { short } from '../compare/table.js';
import { C_ROWS } from './c-rows.js';
import { CLUSTER_ROWS } from './cluster-rows.js';
import { COMMAND_ROWS } from './command-rows.js';
import { COROSYNC_ROWS } from './corosync-rows.js';
import { HTTP_ROWS, httpSections } from './http-rows.js';
import { marksOf, medianOf, type Point } from './marks.js';
import { KIB, MIB, type Row } from './row.js';
import { SA_FORUM_ROWS } from './sa-forum-rows.js';

const ROWS = [...C_ROWS, ...SA_FORUM_ROWS, ...COROSYNC_ROWS, ...CLUSTER_ROWS, ...HTTP_ROWS, ...COMMAND_ROWS];
const MIN_BYTES = 16;
/** Several callers get only the sizes at which all their data together stays below this. */
const MAX_BYTES_IN_FLIGHT = 8 * MIB;
const CONFIRMING_RUNS = 5;
const HEAD = ['interface', 'call', 'bytes', 'p50 µs', 'p99 µs', 'calls/s', 'with 8', 'with 64', 'marks'];

interface Options {
  readonly brief: boolean;
  readonly normalPriority: boolean;
}

/** The steps are random, so that no tuning can fit them. Below 4 KiB the time hardly depends on the size. */
function sizesOf({ maxBytes, via }: Row, { brief }: Options): number[] {
  if (maxBytes === undefined) return [0];
  if (brief || via === 'command') return [MIN_BYTES, maxBytes];
  const sizes = [];
  for (let bytes = maxBytes; bytes > 4 * KIB; bytes = Math.round(bytes / (2 + Math.random()))) sizes.unshift(bytes);
  return [MIN_BYTES, ...sizes];
}

function startRing({ normalPriority }: Options): Promise<LoopbackRing> {
  const bundled = ['clm', 'ckpt', 'evt', 'msg', 'lck', 'tmr'].map((name) => `chorale/${name}`);
  const services = [...bundled, inCheckout('dist/bench/coordination/store-service.js')];
  return LoopbackRing.of(services, { realTime: !normalPriority, sections: httpSections });
}

/** The cells of each size. Several callers are timed at the smallest size, and at the largest that they may have. */
async function* linesOf(row: Row, ring: LoopbackRing, options: Options): AsyncIterable<string[]> {
  const scale = options.brief ? 0.02 : 1;
  const time = async (bytes: number, callers: number, seconds: number, warmUp = seconds / 3): Promise<Point> => ({
    bytes,
    ...(await row.time(ring, { bytes, callers, seconds: scale * seconds, warmUpSeconds: scale * warmUp })),
  });
  const sizes = sizesOf(row, options);
  // One caller alone would take many seconds to warm up the daemons' durable path.
  if (row.via !== 'command' && !options.brief) await time(sizes[0]!, 64, 0.1, 0.7);
  let smaller: Point | undefined;
  for (const [place, bytes] of sizes.entries()) {
    let point = await time(bytes, 1, 0.4, place === 0 && row.via !== 'command' ? 1 : 0.15);
    let marks = marksOf(point, smaller);
    // The machine's speed changes within seconds, so only samples in turns can confirm a mark.
    if (marks.length > 0) {
      const other = marks.some((mark) => mark.startsWith('cliff')) ? smaller!.bytes : undefined;
      const [own, others] = [[] as Point[], [] as Point[]];
      for (let run = 0; run < CONFIRMING_RUNS; run++) {
        if (other !== undefined) others.push(await time(other, 1, 0.4, 0.1));
        own.push(await time(bytes, 1, 0.4, 0.1));
      }
      point = medianOf(own);
      marks = marksOf(point, other === undefined ? undefined : medianOf(others));
    }
    const rates = [short(1e6 / point.mean)];
    for (const callers of [8, 64]) {
      const largest = row.via === 'command' ? 0 : sizes.findLast((one) => one * callers <= MAX_BYTES_IN_FLIGHT);
      const isTimed = (place === 0 || bytes === largest) && !(options.brief && callers > 8);
      rates.push(isTimed ? short((1e6 * callers) / (await time(bytes, callers, 0.4)).mean) : '');
    }
    const size = bytes === 0 ? '' : bytes.toLocaleString('en');
    yield [row.via, row.call, size, short(point.p50), short(point.p99), ...rates, marks.join(', ')];
    smaller = point;
  }
}

async function printTable(rows: readonly Row[], options: Options): Promise<void> {
  const print = (cells: readonly string[]): void => console.log(`| ${cells.join(' | ')} |`);
  print(HEAD);
  print(HEAD.map(() => '---'));
  // Each interface gets new daemons, so that the values of the earlier ones do not fill their budgets.
  for (const via of new Set(rows.map((row) => row.via))) {
    const ring = await startRing(options);
    try {
      for (const row of rows) if (row.via === via) for await (const cells of linesOf(row, ring, options)) print(cells);
    } finally {
      await ring.close();
    }
  }
}

export const callsCommand: Command = new Command('calls')
  .description(
    'Time each call through each interface, on three daemons of this machine, and mark cliffs and long tails.',
  )
  .argument('[pattern]', 'only the rows that this regular expression matches, such as "^C checkpoint"', '')
  .option('--brief', 'a few calls of the smallest and the largest size, as a smoke test', false)
  .option('--normal-priority', 'run the daemons with sched_rr: no', false)
  .action(async (pattern: string, options: Options) => {
    const rows = ROWS.filter(({ via, call }) => new RegExp(pattern).test(`${via} ${call}`));
    if (rows.length === 0) callsCommand.error(`error: no row matches "${pattern}": --brief shows all rows`);
    await printTable(rows, options);
  });
