#ifndef CCS_REQUEST_H
#define CCS_REQUEST_H

enum { MAX_QUERY = 8192, MAX_CURSOR = 64 };

/*
 * Called before each request. Returns the handle's query language, or NULL and ENOENT if there is no such handle. For a list request,
 * `list` is the query and `cursor` receives its position. Any other request restarts the list.
 */
const char *begin_request(int number, const char *list, char cursor[MAX_CURSOR]);

/* The daemon's reply: a sequence of NUL-terminated words. */
struct answer {
  /* The caller frees it. */
  char *text;
  /* The first word after "ok". */
  const char *first;
  /* Points past the last word, and reads as an empty string. */
  const char *end;
};

/*
 * Sends a NULL-terminated list of words; plugins/cman/ccs/requests.ts defines the requests. Returns 0, or -1 with nothing to free and
 * errno set: ENOMEM if the daemon does not reply, else the daemon's error.
 */
int ask(struct answer *answer, const char *const words[]);

/* `answer->end` after the last. */
const char *next_word(const struct answer *answer, const char *word);

#endif
