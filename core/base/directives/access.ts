import { directivesOf } from './directive.js';

const list = { default: '-', own: true } as const;

/** The `access` sections. Each key except `token_file` takes a list of words, and may be repeated. */
export const ACCESS_DIRECTIVES = directivesOf('access', {
  uid: { ...list, meaning: 'The users, by name or number, whose programs get the [grant](node/access.md).' },
  gid: { ...list, meaning: 'The groups whose members get it, as their primary or a supplementary group.' },
  token_file: { ...list, meaning: 'A file with a bearer token. HTTP requests with that token get the grant.' },
  services: {
    ...list,
    default: 'none; required',
    meaning: 'The services that they may use, such as `coordination` for `connect()`, `cpg`, or a defined service.',
  },
  read: { ...list, meaning: 'Prefixes of the names that they may read, list and watch. `*` stands for all names.' },
  write: { ...list, meaning: 'Prefixes of the names that they may also change, lock, publish to or join.' },
});
