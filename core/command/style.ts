/** Text colors and weights. They have no effect when colors are off. */
export interface Style {
  /** The text in bold. Like the other styles, it changes nothing where colors are off. */
  bold(text: string): string;
  /** The text in a faint color. */
  dim(text: string): string;
  /** The text in red. */
  red(text: string): string;
  /** The text in green. */
  green(text: string): string;
  /** The text in yellow. */
  yellow(text: string): string;
  /** The text in cyan. */
  cyan(text: string): string;
}

const same = (text: string): string => text;

export const plainStyle: Style = { bold: same, dim: same, red: same, green: same, yellow: same, cyan: same };

const wrap =
  (on: number, off: number) =>
  (text: string): string =>
    text === '' ? '' : `\u001b[${on}m${text}\u001b[${off}m`;

export const ansiStyle: Style = {
  bold: wrap(1, 22),
  dim: wrap(2, 22),
  red: wrap(31, 39),
  green: wrap(32, 39),
  yellow: wrap(33, 39),
  cyan: wrap(36, 39),
};

/** Enables colors on a capable terminal, unless NO_COLOR is set and not empty (https://no-color.org). */
export function styleFor(
  stream: { readonly isTTY?: boolean },
  environment: Readonly<Record<string, string | undefined>> = process.env,
): Style {
  const { NO_COLOR: noColor, TERM: term } = environment;
  return stream.isTTY === true && !noColor && term !== 'dumb' ? ansiStyle : plainStyle;
}
