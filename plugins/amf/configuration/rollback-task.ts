import type { WorkerTask } from 'chorale/sdk/engine';
import { Document } from './document.js';

interface Rollback {
  readonly file: string;
  readonly text: string;
  readonly application: string;
  /** See `TrialRequest.before`. */
  readonly before: string | undefined;
}

/** Undoes the change of one application in a text, and keeps what others have changed since. */
export default {
  module: import.meta.url,
  run({ file, text, application, before }: Rollback) {
    const document = Document.of(text, file);
    if (before === undefined) return document.withoutApplication(application).text;
    return document.withText(['applications', application, 'components'], before).text;
  },
} satisfies WorkerTask<Rollback, string>;
