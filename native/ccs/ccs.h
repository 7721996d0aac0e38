/*
 * The API through which programs of the Red Hat Cluster Suite read cluster.conf. Functions that fail return -1 and set errno:
 * native/ccs/README.md.
 */
#ifndef CCS_H
#define CCS_H

#pragma GCC visibility push(default)

/* If not 0, handles opened from now on take XPath queries. */
extern int fullxpath;

/* Returns a positive handle. */
int ccs_connect(void);
/* Like ccs_connect, but only if the cluster has this name (NULL: any). With `blocking` it retries until there is a configuration. */
int ccs_force_connect(const char *cluster_name, int blocking);
int ccs_disconnect(int handle);

/* The caller frees `*value`, which is NULL if there is none. */
int ccs_get(int handle, const char *query, char **value);
/* Each call with the same query returns the next value; after the last one it fails once. */
int ccs_get_list(int handle, const char *query, char **value);
/* Always fails: edit the file cluster.conf instead. */
int ccs_set(int handle, const char *path, char *value);

/* Finds a node's name in cluster.conf by any of its names or addresses. */
int ccs_lookup_nodename(int handle, const char *nodename, char **name);
/* Overrides a daemon's logging settings with the configured ones. `logfile` has room for PATH_MAX bytes. */
void ccs_read_logging(int handle, const char *daemon, int *debug, int *mode, int *syslog_facility, int *syslog_priority,
                      int *logfile_priority, char *logfile);

#pragma GCC visibility pop

#endif
