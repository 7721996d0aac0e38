import { eventually } from '../../support/wait.js';
import type { Daemon, Lab } from './lab.js';

/** A fault that ends a node for the others; `undo` brings it back. */
export interface Death {
  strike(lab: Lab, victim: Daemon): void;
  undo(lab: Lab, victim: Daemon): Promise<void> | void;
}

/** Of Chorale, which does not repeat a line for ten seconds, or of Corosync. */
const SERVES = /serves after|Completed service synchronization/;

export const DEATHS: Readonly<Record<'killed' | 'vanished' | 'cable pulled', Death>> = {
  killed: {
    strike: (_, victim) => victim.signal('SIGKILL'),
    undo: async (_, victim) => {
      await victim.ended();
      victim.start();
    },
  },
  vanished: {
    strike: (lab, victim) => lab.forward(victim.host, false),
    undo: (lab, victim) => lab.forward(victim.host, true),
  },
  'cable pulled': {
    strike: (lab, victim) => lab.cut(victim.host, 0),
    undo: (lab, victim) => lab.mend(victim.host, 0),
  },
};

/** When a line of the log was written, in ms since 1970: its day is today. */
function timeOf(line: string): number {
  const [, hours, minutes, seconds] = /(\d\d):(\d\d):(\d\d\.\d+)/.exec(line)!.map(Number);
  const midnight = new Date().setHours(0, 0, 0, 0);
  return midnight + ((hours! * 60 + minutes!) * 60 + seconds!) * 1000;
}

/** ms from the fault until all others serve again without the victim. */
export async function afterDeath(lab: Lab, victim: Daemon, death: Death): Promise<number> {
  const others = lab.daemons.filter((daemon) => daemon !== victim);
  const from = new Map(others.map((daemon) => [daemon, daemon.output.count]));
  const began = Date.now();
  death.strike(lab, victim);
  const served = await Promise.all(
    others.map((daemon) =>
      eventually(`${daemon.name} to go on`, () => {
        const lines = daemon.output.since(from.get(daemon)!);
        const left = lines.findIndex((line) => line.includes('A new membership') && line.includes('left:'));
        return left >= 0 && lines.slice(left).find((line) => SERVES.test(line));
      }),
    ),
  );
  await death.undo(lab, victim);
  await lab.oneRing();
  return Math.max(...served.map(timeOf)) - began;
}
