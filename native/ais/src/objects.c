#include <stdlib.h>

#include "runtime.h"

/*
 * A handle has 64 bits: a table index in the low half, and in the high half a check value that changes with each object. So handles
 * that were never issued, or whose object is closed, are recognized. Check values are rarely small.
 */
struct place {
    struct object *object;
    uint32_t check;
    uint32_t next_free;
};

enum { NONE = 0xffffffff, FIRST_SLOTS = 16 };

static pthread_mutex_t table_lock = PTHREAD_MUTEX_INITIALIZER;
static struct place *places;
static uint32_t place_count;
static uint32_t first_free = NONE;
static uint32_t last_check;

static bool grow_table(void) {
    uint32_t count = place_count == 0 ? 64 : 2 * place_count;
    struct place *grown = realloc(places, count * sizeof *grown);
    if (grown == NULL) return false;
    places = grown;
    for (uint32_t i = count; i-- > place_count;) {
        places[i] = (struct place){NULL, 0, first_free};
        first_free = i;
    }
    place_count = count;
    return true;
}

bool object_register(struct object *object) {
    pthread_mutex_lock(&table_lock);
    bool done = first_free != NONE || grow_table();
    if (done) {
        uint32_t at = first_free;
        first_free = places[at].next_free;
        /* An odd increment visits every value before repeating one. */
        do last_check += 0x9e3779b1u;
        while (last_check == 0);
        places[at] = (struct place){object, last_check, NONE};
        object->handle = (SaUint64T)last_check << 32 | at;
    }
    pthread_mutex_unlock(&table_lock);
    return done;
}

/* With the table's lock. */
static struct place *place_of(SaUint64T handle) {
    uint32_t at = (uint32_t)handle;
    if (at >= place_count || places[at].object == NULL || places[at].check != handle >> 32) return NULL;
    return &places[at];
}

static void unregister(struct object *object) {
    pthread_mutex_lock(&table_lock);
    struct place *place = place_of(object->handle);
    if (place != NULL) {
        *place = (struct place){NULL, 0, first_free};
        first_free = (uint32_t)(place - places);
    }
    pthread_mutex_unlock(&table_lock);
    object->handle = 0;
}

void object_drop(struct object *object) {
    if (atomic_fetch_sub(&object->users, 1) != 1) return;
    struct session *session = object->session;
    if (object->kind->freed != NULL) object->kind->freed(object);
    free(object);
    if (&session->object != object) object_drop(&session->object);
}

static struct object **slot_of(struct session *session, uint32_t number) {
    return &session->slots[number & (session->slot_count - 1)];
}

static void add_to_slot(struct object *object) {
    struct object **slot = slot_of(object->session, object->number);
    object->same_slot = *slot;
    *slot = object;
}

static void add_descendants(struct object *parent) {
    for (struct object *child = parent->children; child != NULL; child = child->next) {
        add_to_slot(child);
        add_descendants(child);
    }
}

static bool grow_slots(struct session *session) {
    size_t count = session->slot_count == 0 ? FIRST_SLOTS : 2 * session->slot_count;
    struct object **slots = calloc(count, sizeof *slots);
    if (slots == NULL) return false;
    free(session->slots);
    session->slots = slots;
    session->slot_count = count;
    add_descendants(&session->object);
    return true;
}

void *object_create(void *owner, const struct kind *kind) {
    struct object *parent = owner;
    struct session *session = parent->session;
    if (session->object_count >= session->slot_count && !grow_slots(session)) return NULL;
    struct object *object = calloc(1, kind->size);
    if (object == NULL) return NULL;
    object->kind = kind;
    object->session = session;
    object->number = session_number(session);
    atomic_init(&object->users, 1);
    if (!object_register(object)) {
        free(object);
        return NULL;
    }
    atomic_fetch_add(&session->object.users, 1);
    object->parent = parent;
    object->next = parent->children;
    object->link = &parent->children;
    if (object->next != NULL) object->next->link = &object->next;
    parent->children = object;
    session->object_count++;
    add_to_slot(object);
    return object;
}

void object_invalidate(struct object *object) {
    while (object->children != NULL) object_close(object->children);
    unregister(object);
}

void object_close(void *closed) {
    struct object *object = closed;
    struct session *session = object->session;
    if (object->handle == 0) return;
    object_invalidate(object);
    *object->link = object->next;
    if (object->next != NULL) object->next->link = object->link;
    struct object **slot = slot_of(session, object->number);
    while (*slot != object) slot = &(*slot)->same_slot;
    *slot = object->same_slot;
    session->object_count--;
    if (object->kind->closed != NULL) object->kind->closed(object);
    object_drop(object);
}

void *object_enter(const struct kind *kind, SaUint64T handle) {
    cancel_forbid();
    pthread_mutex_lock(&table_lock);
    struct place *place = place_of(handle);
    struct object *object = place != NULL && place->object->kind == kind ? place->object : NULL;
    if (object != NULL) atomic_fetch_add(&object->users, 1);
    pthread_mutex_unlock(&table_lock);
    if (object == NULL) {
        cancel_allow();
        return NULL;
    }
    pthread_mutex_lock(&object->session->lock);
    /* Another thread may have closed it before this one had the lock; or this is a forked child. */
    if (object->handle == handle && object->session->state != SESSION_FINALIZED) return object;
    object_leave(object);
    return NULL;
}

void object_leave(void *left) {
    struct object *object = left;
    selection_update(object->session);
    session_unlock(object->session);
    object_drop(object);
    cancel_allow();
}

void object_leave_block(void **entered) {
    if (*entered != NULL) object_leave(*entered);
}

SaAisErrorT object_allows(const void *object, uint32_t flag) {
    return (((const struct object *)object)->flags & flag) != 0 ? SA_AIS_OK : SA_AIS_ERR_ACCESS;
}

void *object_find(struct session *session, const struct kind *kind, SaUint64T handle) {
    pthread_mutex_lock(&table_lock);
    struct place *place = place_of(handle);
    struct object *object = place == NULL ? NULL : place->object;
    if (object != NULL && (object->session != session || (kind != NULL && object->kind != kind))) object = NULL;
    pthread_mutex_unlock(&table_lock);
    /* The pointer stays valid, because closing the object needs this session's lock. */
    return object;
}

void object_close_handle(struct session *session, const struct kind *kind, SaUint64T handle) {
    struct object *object = object_find(session, kind, handle);
    if (object != NULL) object_close(object);
}

void *object_numbered(struct session *session, const struct kind *kind, uint32_t number) {
    if (session->slot_count == 0) return NULL;
    struct object *object = *slot_of(session, number);
    while (object != NULL && object->number != number) object = object->same_slot;
    return object != NULL && (kind == NULL || object->kind == kind) ? object : NULL;
}

void objects_lock(void) { pthread_mutex_lock(&table_lock); }

void objects_unlock(void) { pthread_mutex_unlock(&table_lock); }

void object_sessions(void (*each)(struct session *session)) {
    for (uint32_t i = 0; i < place_count; i++) {
        if (places[i].object != NULL && places[i].object->kind == &SESSION) each(places[i].object->session);
    }
}

SaUint64T object_next_session(uint32_t *from) {
    SaUint64T handle = 0;
    objects_lock();
    for (; handle == 0 && *from < place_count; ++*from) {
        const struct object *object = places[*from].object;
        if (object != NULL && object->kind == &SESSION) handle = object->handle;
    }
    objects_unlock();
    return handle;
}
