import { RELEASES } from './releases.js';

/** The only release that has effects, but no record of the settings that they need. */
export const { commit: COMMIT } = RELEASES.find(({ hasEffects }) => hasEffects)!;
export const ARCHIVE = `${import.meta.dirname}/${COMMIT}/effect-backup.tar.gz`;

/** Adds the setting of the service to a configuration. */
export const withWord =
  (word: string) =>
  (text: string): string =>
    `${text}service_settings {\nshop {\nword: ${word}\n}\n}\n`;
