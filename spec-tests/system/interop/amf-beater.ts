/** A component that writes when it is active, every two milliseconds: `TIME HOST PID`. Times are of all processes of the machine. */
import { appendFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { runComponent } from 'chorale/amf';
import { now } from './ais-program.js';

const BEAT_MS = 2;
let beating: NodeJS.Timeout | undefined;

await runComponent({
  active: ({ attributes }) => {
    const beat = (): void => appendFileSync(attributes['file']![0]!, `${now()} ${hostname()} ${process.pid}\n`);
    beat();
    beating = setInterval(beat, BEAT_MS);
  },
  release: () => clearInterval(beating),
});
