import { Command, InvalidArgumentError } from 'commander';

/** Parses a comma-separated list of positive integers. */
export function numbers(text: string): number[] {
  return text.split(',').map((one) => {
    const value = Number(one);
    if (!Number.isInteger(value) || value < 1) throw new InvalidArgumentError('give whole numbers from 1.');
    return value;
  });
}

/** The command of a service benchmark: with `--seconds` and `--runs`. */
export function benchCommand(name: string, description: string): Command {
  return new Command(name)
    .description(description)
    .option('--seconds <s>', 'how long each measurement lasts', one, 3)
    .option('--runs <n>', 'runs of each kind', one, 3);
}

/** Rounded to two decimal places. */
export function ratio(of: number, to: number): number {
  return Number((of / to).toFixed(2));
}

function one(text: string): number {
  const [value, ...more] = numbers(text);
  if (more.length > 0) throw new InvalidArgumentError('give one whole number.');
  return value!;
}
