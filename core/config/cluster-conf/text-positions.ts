import type { Origin } from '../errors.js';

/** Maps offsets in a text to lines and columns. */
export class TextPositions {
  /** The start offset of each line. */
  private readonly lines = [0];

  constructor(
    text: string,
    private readonly file: string,
  ) {
    for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', end + 1)) this.lines.push(end + 1);
  }

  /** Both count from 1. */
  at(offset: number): Origin {
    let first = 0;
    let last = this.lines.length - 1;
    while (first < last) {
      const middle = Math.ceil((first + last) / 2);
      if (this.lines[middle]! <= offset) first = middle;
      else last = middle - 1;
    }
    return { file: this.file, line: first + 1, column: offset - this.lines[first]! + 1 };
  }
}
