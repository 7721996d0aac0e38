#ifndef CCS_HANDLES_H
#define CCS_HANDLES_H

enum { MAX_QUERY = 8192, MAX_CURSOR = 64 };

/* Opens a handle for this query language. Returns its number, or -1. */
int open_handle(const char *language);
/* 0, or -1 and ENOENT if there is no such handle. */
int close_handle(int number);

/*
 * Called before each request. Returns the handle's query language, or NULL and ENOENT if there is no such handle. For a list request,
 * `list` is the query and `cursor` receives its position. Any other request restarts the list.
 */
const char *begin_request(int number, const char *list, char cursor[MAX_CURSOR]);
/* Stores the position of the list's next value. Returns 0, or -1 and EINVAL. */
int keep_cursor(int number, const char *list, const char *cursor);

#endif
