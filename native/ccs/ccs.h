/* How programs of the old Red Hat cluster suite read cluster.conf. Functions that fail return -1 and set errno: docs/operating/cman/ccs.md. */
#ifndef CCS_H
#define CCS_H

#pragma GCC visibility push(default)

/* Not 0: queries of the handles that are opened from now on are XPath. */
extern int fullxpath;

/* A handle, above 0. */
int ccs_connect(void);
/* The same, if the cluster has this name (NULL: whichever). `blocking` tries again until there is a configuration. */
int ccs_force_connect(const char *cluster_name, int blocking);
int ccs_disconnect(int handle);

/* The caller frees `*value`, which is NULL if there is none. */
int ccs_get(int handle, const char *query, char **value);
/* Each call with the same query gives the next value; after the last one it fails once. */
int ccs_get_list(int handle, const char *query, char **value);
/* Fails: cluster.conf is changed as a file. */
int ccs_set(int handle, const char *path, char *value);

/* The name that a node has in cluster.conf, by any of its names or addresses. */
int ccs_lookup_nodename(int handle, const char *nodename, char **name);
/* Changes a daemon's own settings to what is configured for it. `logfile` has room for PATH_MAX bytes. */
void ccs_read_logging(int handle, const char *daemon, int *debug, int *mode, int *syslog_facility, int *syslog_priority,
                      int *logfile_priority, char *logfile);

#pragma GCC visibility pop

#endif
