/** The rules of the coordination service, each with its first generation. Logs and other members read these numbers, so they never change. */
export const RULES = {
  /** Without it, a job that has no limit waits up to an hour between attempts, and may kill any number of workers. */
  endlessJobs: 2,
} as const;

export type Rule = keyof typeof RULES;
