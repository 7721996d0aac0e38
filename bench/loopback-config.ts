import { readFileSync, writeFileSync } from 'node:fs';

/** Appends sections to a file of `makeLayout`. With `realTime`, its daemon runs at the default priority. */
export function extendConfiguration(file: string, sections: string, realTime: boolean): void {
  const text = readFileSync(file, 'utf8') + sections;
  writeFileSync(file, realTime ? text.replace('sched_rr: no', 'sched_rr: yes') : text);
}
