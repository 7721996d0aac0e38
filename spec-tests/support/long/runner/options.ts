import { InvalidArgumentError } from 'commander';

const MAX_MINUTES = 10_000;

export function parseMinutes(text: string): number {
  const minutes = Number(text);
  if (!(minutes > 0 && minutes <= MAX_MINUTES))
    throw new InvalidArgumentError(`Give a positive number up to ${MAX_MINUTES}.`);
  return minutes;
}

export function parseShard(text: string): [number, number] {
  const [, index = 0, count = 0] = /^(\d+)\/(\d{1,4})$/.exec(text)?.map(Number) ?? [];
  if (index < 1 || index > count) throw new InvalidArgumentError('Give K/N with K from 1 to N, such as 3/40.');
  return [index, count];
}

export function parseSeed(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('Give a whole number of at most nine digits.');
  return Number(text);
}
