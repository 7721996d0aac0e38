import { defineConditions } from 'chorale/sdk/engine';

export const QUORUM_DISK = defineConditions({
  'qdisk-missing': {
    severity: 'warning',
    text: 'the quorum disk is not in use on this node: {error}',
    remedy: 'attach the disk, or correct the element "quorumd"; the daemon retries',
  },
  'qdisk-failing': {
    severity: 'warning',
    text: 'the quorum disk fails on this node: {problem}',
    remedy: 'check the storage and its paths',
    notes: 'See [failure behaviour](compatibility/quorum-disk.md#failure-behaviour).',
  },
  'qdisk-heuristic-failing': {
    severity: 'warning',
    text: 'a heuristic of the quorum disk fails: {programs}. The score is {score} of {most}, and its votes need {needed}',
    remedy: 'run that command on this node to see why',
  },
  'qdisk-no-vote': {
    severity: 'warning',
    text: 'the quorum disk gives this node no vote: {reason}',
    remedy: 'compare the states of the nodes in "chorale qdisk list"',
  },
  'qdisk-reset': {
    severity: 'warning',
    text: 'the quorum disk ordered a reset of this machine at {time}: {reason}',
    notes: 'This warning ends 15 minutes after the reset.',
  },
  'qdisk-starting': {
    severity: 'info',
    text: 'the quorum disk is starting, and does not vote yet',
    notes: 'This takes about one token timeout.',
  },
});
