import type { Logger } from '../../base/logger.js';
import type { Icmap } from '../cmap/icmap.js';
import { isNumeric, readNumber, textOf, ValueType } from '../cmap/protocol.js';

const MIN_PERIOD_MS = 500;
const MAX_PERIOD_MS = 120_000;

/** A resource's `poll_period` in milliseconds; undefined if missing or invalid. Clients may set it as a number or a string. */
export function periodIn(map: Icmap, prefix: string, logger: Logger): number | undefined {
  const key = `${prefix}poll_period`;
  const value = map.get(key);
  if (!value) return undefined;
  const text = value.type === ValueType.STRING ? textOf(value) : undefined;
  const period = text === undefined ? (isNumeric(value.type) ? Number(readNumber(value)) : NaN) : Number(text || NaN);
  if (Number.isInteger(period) && period >= MIN_PERIOD_MS && period <= MAX_PERIOD_MS) return period;
  logger.log('warning', `${key} cannot be used: set it to ${MIN_PERIOD_MS} to ${MAX_PERIOD_MS} milliseconds`);
  return undefined;
}
