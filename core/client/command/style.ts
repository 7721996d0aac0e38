import { styleText } from 'node:util';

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

/** `styleFor` has decided for the stream, which need not be the standard output. */
const styled =
  (format: keyof Style) =>
  (text: string): string =>
    text && styleText(format, text, { validateStream: false });

export const ansiStyle: Style = {
  bold: styled('bold'),
  dim: styled('dim'),
  red: styled('red'),
  green: styled('green'),
  yellow: styled('yellow'),
  cyan: styled('cyan'),
};

/** Enables colors on a capable terminal, unless NO_COLOR is set and not empty (https://no-color.org). */
export function styleFor(
  stream: { readonly isTTY?: boolean },
  environment: Readonly<Record<string, string | undefined>> = process.env,
): Style {
  const { NO_COLOR: noColor, TERM: term } = environment;
  return stream.isTTY === true && !noColor && term !== 'dumb' ? ansiStyle : plainStyle;
}
