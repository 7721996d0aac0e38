/** A logarithmic axis that maps values to coordinates. */
export interface LogAxis {
  readonly from: number;
  readonly to: number;
  at(value: number): number;
  /** The powers of ten, ascending; in a short range also their multiples by 2 and 5. */
  readonly ticks: readonly number[];
}

/** A range of fewer decades gets intermediate ticks. */
const FEW_DECADES = 3;

/** An axis from `from` to `to` that covers the positive `values`, with a margin of the factor `room` at both ends. */
export function logAxis(values: readonly number[], from: number, to: number, room: number): LogAxis {
  const least = Math.log10(Math.min(...values) / room);
  const most = Math.log10(Math.max(...values) * room);
  const steps = most - least > FEW_DECADES ? [1] : [1, 2, 5];
  const ticks: number[] = [];
  for (let power = Math.floor(least); power <= Math.ceil(most); power++) {
    for (const step of steps) {
      const tick = step * 10 ** power;
      if (Math.log10(tick) >= least && Math.log10(tick) <= most) ticks.push(tick);
    }
  }
  return { from, to, ticks, at: (value) => from + ((Math.log10(value) - least) / (most - least)) * (to - from) };
}
