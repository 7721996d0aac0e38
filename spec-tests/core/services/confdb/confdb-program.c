/* Uses libconfdb in the ways of the programs of Corosync 1 and of the cluster suite. The argument selects what it does. */
#include <corosync/confdb.h>
#include <poll.h>

#include "check.h"

#define ROOT OBJECT_PARENT_HANDLE
#define NAME(text) text, strlen(text)

static confdb_handle_t db;
static hdb_handle_t tracked;

static hdb_handle_t find(hdb_handle_t parent, const char *name) {
    hdb_handle_t object;
    OK(confdb_object_find_start(db, parent));
    OK(confdb_object_find(db, parent, NAME(name), &object));
    return object;
}

static void print_keys(hdb_handle_t object, const char *path) {
    char key[256], value[256];
    size_t length;
    confdb_value_types_t type;
    confdb_error_t error;
    OK(confdb_key_iter_start(db, object));
    while ((error = confdb_key_iter_typed(db, object, key, value, &length, &type)) == CONFDB_OK) {
        CHECK(type != CONFDB_VALUETYPE_STRING || length == strlen(value) + 1);
        if (type == CONFDB_VALUETYPE_STRING) printf("%s%s=%s\n", path, key, value);
        else printf("%s%s has type %d\n", path, key, type);
    }
    CHECK(error == CS_ERR_ACCESS);
}

static void dump(hdb_handle_t object, const char *path) {
    char name[256], below[1024];
    size_t length;
    hdb_handle_t child, parent;
    print_keys(object, path);
    OK(confdb_object_iter_start(db, object));
    while (confdb_object_iter(db, object, &child, name, &length) == CS_OK) {
        OK(confdb_object_parent_get(db, child, &parent));
        CHECK(parent == object);
        snprintf(below, sizeof below, "%s%.*s/", path, (int)length, name);
        dump(child, below);
    }
    OK(confdb_object_iter_destroy(db, object));
}

static void change_keys(hdb_handle_t object) {
    static char large[100000] = "begin";
    char key[256], value[256];
    size_t length, key_length;
    confdb_value_types_t type;
    unsigned number = 41;
    void *result = NULL;
    OK(confdb_key_create(db, object, NAME("a b.c"), NAME("one")));
    OK(confdb_key_create(db, object, NAME("large"), large, sizeof large));
    OK(confdb_key_create(db, object, "a b.c", sizeof "a b.c", NAME("two")));
    OK(confdb_key_iter_start(db, object));
    OK(confdb_key_iter(db, object, key, &key_length, value, &length));
    CHECK(strcmp(key, "a b.c") == 0 && key_length == 5 && length == 3 && memcmp(value, "two", 3) == 0);
    OK(confdb_key_iter_typed2(db, object, key, &result, &length, &type));
    CHECK(length == sizeof large && memcmp(result, large, length) == 0 && type == CONFDB_VALUETYPE_ANY);
    free(result);
    CHECK(confdb_key_get(db, object, NAME("large"), value, &length) == CS_ERR_TOO_BIG);
    OK(confdb_key_delete(db, object, NAME("large"), NULL, 0));
    CHECK(confdb_key_delete(db, object, NAME("large"), NULL, 0) == CS_ERR_ACCESS);
    CHECK(confdb_key_replace(db, object, NAME("large"), NULL, 0, NAME("x")) == CS_ERR_ACCESS);
    CHECK(confdb_key_create_typed(db, object, "count", &number, 3, CONFDB_VALUETYPE_UINT32) == CS_ERR_INVALID_PARAM);
    OK(confdb_key_create(db, object, NAME("count"), &number, sizeof number));
    CHECK(confdb_key_increment(db, object, NAME("count"), &number) == CS_OK && number == 42);
    OK(confdb_key_create_typed(db, object, "count", &number, sizeof number, CONFDB_VALUETYPE_UINT32));
    CHECK(confdb_key_decrement(db, object, NAME("count"), &number) == CS_OK && number == 41);
    CHECK(confdb_key_get_typed(db, object, "count", value, &length, &type) == CS_OK && type == CONFDB_VALUETYPE_UINT32);
    result = value;
    CHECK(confdb_key_get_typed2(db, object, "a b.c", &result, &length, &type) == CS_OK && result == value && *value == 't');
}

/* Leaves three objects "mine", of which the last is empty. */
static void change_objects(void) {
    hdb_handle_t objects[4], found;
    char text[256] = "x";
    size_t length;
    CHECK(confdb_object_find(db, ROOT, NAME("mine"), &found) == CS_ERR_CONTEXT_NOT_FOUND);
    CHECK(confdb_object_find_destroy(db, ROOT) == CS_ERR_LIBRARY);
    for (int i = 0; i < 4; i++) OK(confdb_object_create(db, ROOT, NAME("mine"), &objects[i]));
    for (int i = 0; i < 3; i++) change_keys(objects[i]);
    CHECK(find(ROOT, "mine") == objects[0]);
    OK(confdb_object_destroy(db, objects[1]));
    CHECK(confdb_object_name_get(db, objects[1], text, &length) == CS_ERR_ACCESS);
    CHECK(confdb_object_find(db, ROOT, NAME("mine"), &found) == CS_OK && found == objects[2]);
    CHECK(confdb_object_name_get(db, found, text, &length) == CS_OK && length == 4 && memcmp(text, "mine", 4) == 0);
    CHECK(confdb_write(db, text, sizeof text) == CS_OK && *text == '\0');
}

static void change_settings(void) {
    hdb_handle_t totem = find(ROOT, "totem"), variables;
    unsigned number;
    OK(confdb_key_replace(db, totem, NAME("token"), NULL, 0, "12000", 6));
    CHECK(confdb_key_replace(db, totem, NAME("token"), NULL, 0, "-12", 4) == CS_ERR_INVALID_PARAM);
    CHECK(confdb_object_destroy(db, totem) == CS_ERR_ACCESS);
    CHECK(confdb_key_increment(db, find(ROOT, "libccs"), NAME("next_handle"), &number) == CS_OK && number == 1);
    OK(confdb_object_create(db, ROOT, NAME("cman_private"), &variables));
    OK(confdb_key_create_typed(db, variables, "COROSYNC_LDAP_BINDPWD", NAME("sesame"), CONFDB_VALUETYPE_STRING));
    print_keys(find(ROOT, "cman_private"), "");
}

static void created(confdb_handle_t handle, hdb_handle_t object, hdb_handle_t parent, const void *name, size_t length) {
    CHECK(handle == db && parent == tracked && object != tracked);
    printf("created %.*s\n", (int)length, (const char *)name);
}

static void destroyed(confdb_handle_t handle, hdb_handle_t parent, const void *name, size_t length) {
    CHECK(parent == tracked);
    printf("destroyed %.*s\n", (int)length, (const char *)name);
}

static void changed(confdb_handle_t handle, confdb_change_type_t change, hdb_handle_t object, hdb_handle_t parent, const void *name,
                    size_t name_length, const void *key, size_t key_length, const void *value, size_t length) {
    CHECK(parent == ROOT);
    printf("%d %s/%s=%.*s\n", change, (const char *)name, (const char *)key, (int)length, (const char *)value);
}

static void reloaded(confdb_handle_t handle, confdb_reload_type_t phase) { printf("reload %d\n", phase); }

static void track(void) {
    char reason[256];
    hdb_handle_t child;
    OK(confdb_object_create(db, ROOT, NAME("tracked"), &tracked));
    for (unsigned depth = CONFDB_TRACK_DEPTH_ONE; depth <= CONFDB_TRACK_DEPTH_RECURSIVE; depth++) {
        OK(confdb_track_changes(db, tracked, depth));
        OK(confdb_object_create(db, tracked, NAME("child"), &child));
        for (const char *value = "112"; *value != 0; value++) OK(confdb_key_create(db, child, NAME("key"), value, 1));
        OK(confdb_object_destroy(db, child));
        OK(confdb_stop_track_changes(db));
    }
    OK(confdb_key_create(db, tracked, NAME("unseen"), NAME("one")));
    OK(confdb_track_changes(db, find(ROOT, "cluster"), CONFDB_TRACK_DEPTH_RECURSIVE));
    OK(confdb_reload(db, 0, reason, sizeof reason));
    CHECK(confdb_reload(db, 0, reason, sizeof reason) == CS_ERR_ACCESS && strstr(reason, "config_version") != NULL);
    struct pollfd events = {.events = POLLIN};
    CHECK(confdb_fd_get(db, &events.fd) == CS_OK && poll(&events, 1, -1) == 1);
    for (int i = 0; i < 10; i++) OK(confdb_dispatch(db, CONFDB_DISPATCH_ONE));
    OK(confdb_dispatch(db, CONFDB_DISPATCH_ALL));
}

/* As with Corosync, a call returns only after the daemon has signalled the events that it sent before the response. */
static void change_and_dispatch(void) {
    OK(confdb_object_create(db, ROOT, NAME("busy"), &tracked));
    OK(confdb_track_changes(db, tracked, CONFDB_TRACK_DEPTH_ONE));
    for (int i = 0; i < 5000; i++) {
        OK(confdb_key_create(db, tracked, NAME("key"), i % 2 ? "1" : "2", 1));
        OK(confdb_dispatch(db, CONFDB_DISPATCH_ALL));
        puts("dispatched");
    }
}

static void outlive_daemon(void) {
    puts("waiting");
    fflush(stdout);
    CHECK(confdb_dispatch(db, CS_DISPATCH_BLOCKING) == CS_ERR_LIBRARY);
    CHECK(confdb_object_find_start(db, ROOT) == CS_ERR_LIBRARY);
}

int main(int count, char **words) {
    const void *context;
    OK(confdb_initialize(&db, &(confdb_callbacks_t){created, destroyed, changed, reloaded}));
    CHECK(confdb_context_set(db, words) == CS_OK && confdb_context_get(db, &context) == CS_OK && context == words);
    if (getenv("COROSYNC_DEFAULT_CONFIG_IFACE") != NULL) {
        CHECK(confdb_track_changes(db, ROOT, 1) == CS_ERR_NOT_SUPPORTED && confdb_dispatch(db, CS_DISPATCH_ALL) == CS_ERR_NOT_SUPPORTED);
    }
    for (int i = 1; i < count; i++) {
        if (strcmp(words[i], "dump") == 0) dump(ROOT, "");
        else if (strcmp(words[i], "objects") == 0) change_objects();
        else if (strcmp(words[i], "settings") == 0) change_settings();
        else if (strcmp(words[i], "track") == 0) track();
        else if (strcmp(words[i], "dispatch") == 0) change_and_dispatch();
        else if (strcmp(words[i], "outlive") == 0) outlive_daemon();
        else print_keys(find(ROOT, words[i]), "");
    }
    OK(confdb_finalize(db));
    CHECK(confdb_finalize(db) == CS_ERR_BAD_HANDLE && confdb_key_iter_start(db, ROOT) == CS_ERR_BAD_HANDLE);
    return 0;
}
