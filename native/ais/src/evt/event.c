#include <stdlib.h>
#include <string.h>

#include "evt.h"

static void event_freed(struct object *object) { proto_free(&((struct event *)object)->memory); }

const struct kind EVENT = {.size = sizeof(struct event), .freed = event_freed};

SaAisErrorT saEvtEventAllocate(SaEvtChannelHandleT channelHandle, SaEvtEventHandleT *eventHandle) {
    if (eventHandle == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct object *channel, object_enter(&CHANNEL, channelHandle));
    struct event *event = object_create(channel, &EVENT);
    if (event == NULL) return SA_AIS_ERR_NO_MEMORY;
    event->content.priority = SA_EVT_LOWEST_PRIORITY;
    event->content.time = (int64_t)SA_TIME_UNKNOWN;
    *eventHandle = event->object.handle;
    return SA_AIS_OK;
}

SaAisErrorT saEvtEventFree(SaEvtEventHandleT eventHandle) {
    ENTER(struct event *event, object_enter(&EVENT, eventHandle));
    object_close(event);
    return SA_AIS_OK;
}

/* ---- Attributes ---- */

static bool is_valid(const SaEvtEventPatternArrayT *array) {
    if (array->patternsNumber > MAX_PATTERNS || (array->patternsNumber > 0 && array->patterns == NULL)) return false;
    for (SaSizeT i = 0; i < array->patternsNumber; i++) {
        const SaEvtEventPatternT *one = &array->patterns[i];
        if (one->patternSize > MAX_PATTERN_BYTES || (one->patternSize > 0 && one->pattern == NULL)) return false;
    }
    return true;
}

/* Replaces the event's patterns with copies. Returns false if memory runs out. */
static bool set_patterns(struct event *event, const SaEvtEventPatternArrayT *array) {
    struct proto_memory memory = {0};
    size_t count = (size_t)array->patternsNumber;
    struct proto_bytes *patterns = proto_alloc(&memory, (count + 1) * sizeof *patterns);
    for (size_t i = 0; patterns != NULL && i < count; i++) {
        size_t length = (size_t)array->patterns[i].patternSize;
        void *copy = proto_copy(&memory, (struct proto_bytes){array->patterns[i].pattern, length});
        patterns[i] = (struct proto_bytes){copy, length};
        if (copy == NULL) patterns = NULL;
    }
    if (patterns == NULL) {
        proto_free(&memory);
        return false;
    }
    proto_free(&event->memory);
    event->memory = memory;
    event->content.patterns.items = patterns;
    event->content.patterns.count = count;
    return true;
}

SaAisErrorT saEvtEventAttributesSet(SaEvtEventHandleT eventHandle, const SaEvtEventPatternArrayT *patternArray,
                                    SaEvtEventPriorityT priority, SaTimeT retentionTime, const SaNameT *publisherName) {
    struct proto_bytes publisher;
    if (priority > SA_EVT_LOWEST_PRIORITY || retentionTime < 0) return SA_AIS_ERR_INVALID_PARAM;
    if (patternArray != NULL && !is_valid(patternArray)) return SA_AIS_ERR_INVALID_PARAM;
    if (publisherName != NULL && name_bytes(publisherName, &publisher) != SA_AIS_OK) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct event *event, object_enter(&EVENT, eventHandle));
    if (event->is_delivered) return SA_AIS_ERR_ACCESS;
    if (patternArray != NULL && !set_patterns(event, patternArray)) return SA_AIS_ERR_NO_MEMORY;
    event->content.priority = priority;
    event->content.retention = retentionTime;
    if (publisherName != NULL) {
        name_copy(&event->publisher, publisher);
        event->content.publisher = (struct proto_bytes){event->publisher.value, event->publisher.length};
    }
    return SA_AIS_OK;
}

/* Returns the patterns in separate allocations, which the program frees. */
static SaAisErrorT give_patterns(const struct event *event, SaEvtEventPatternArrayT *array) {
    size_t count = event->content.patterns.count;
    SaEvtEventPatternT *patterns = calloc(count + 1, sizeof *patterns);
    for (size_t i = 0; patterns != NULL && i < count; i++) {
        struct proto_bytes pattern = event->content.patterns.items[i];
        patterns[i] = (SaEvtEventPatternT){pattern.length, pattern.length, bytes_copy(pattern)};
        if (patterns[i].pattern != NULL) continue;
        while (i-- > 0) free(patterns[i].pattern);
        free(patterns);
        patterns = NULL;
    }
    if (patterns == NULL) return SA_AIS_ERR_NO_MEMORY;
    *array = (SaEvtEventPatternArrayT){count, count, patterns};
    return SA_AIS_OK;
}

/* Copies as much as fits, and sets the sizes that are needed. */
static SaAisErrorT fill_patterns(const struct event *event, SaEvtEventPatternArrayT *array) {
    size_t count = event->content.patterns.count;
    SaAisErrorT error = array->allocatedNumber < count ? SA_AIS_ERR_NO_SPACE : SA_AIS_OK;
    array->patternsNumber = count;
    for (size_t i = 0; i < count && i < array->allocatedNumber; i++) {
        struct proto_bytes pattern = event->content.patterns.items[i];
        SaEvtEventPatternT *entry = &array->patterns[i];
        size_t fits = entry->allocatedSize < pattern.length ? (size_t)entry->allocatedSize : pattern.length;
        entry->patternSize = pattern.length;
        if (fits < pattern.length || entry->pattern == NULL) error = SA_AIS_ERR_NO_SPACE;
        if (fits > 0 && entry->pattern != NULL) memcpy(entry->pattern, pattern.data, fits);
    }
    return error;
}

SaAisErrorT saEvtEventAttributesGet(SaEvtEventHandleT eventHandle, SaEvtEventPatternArrayT *patternArray,
                                    SaEvtEventPriorityT *priority, SaTimeT *retentionTime, SaNameT *publisherName,
                                    SaTimeT *publishTime, SaEvtEventIdT *eventId) {
    ENTER(struct event *event, object_enter(&EVENT, eventHandle));
    const struct evt_published_event *content = &event->content;
    if (priority != NULL) *priority = (SaEvtEventPriorityT)content->priority;
    if (retentionTime != NULL) *retentionTime = content->retention;
    if (publisherName != NULL) name_copy(publisherName, content->publisher);
    if (publishTime != NULL) *publishTime = content->time;
    if (eventId != NULL) *eventId = content->id;
    if (patternArray == NULL) return SA_AIS_OK;
    if (patternArray->patterns == NULL) return give_patterns(event, patternArray);
    return fill_patterns(event, patternArray);
}

#if !AIS_OPENAIS
SaAisErrorT saEvtEventPatternFree(SaEvtEventHandleT eventHandle, SaEvtEventPatternT *patterns) {
    if (patterns == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct event *event, object_enter(&EVENT, eventHandle));
    for (size_t i = 0; i < event->content.patterns.count; i++) free(patterns[i].pattern);
    free(patterns);
    return SA_AIS_OK;
}
#endif

/* ---- Data ---- */

SaAisErrorT saEvtEventDataGet(SaEvtEventHandleT eventHandle, void *eventData, SaSizeT *eventDataSize) {
    if (eventDataSize == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct event *event, object_enter(&EVENT, eventHandle));
    /* openais programs query the size this way, even for an event that was not delivered. */
    bool has_data = event->is_delivered || (AIS_OPENAIS && eventData == NULL);
    if (!has_data) return SA_AIS_ERR_BAD_HANDLE;
    struct proto_bytes data = event->content.data;
    SaSizeT room = *eventDataSize;
    *eventDataSize = data.length;
    if (eventData == NULL || room < data.length) return SA_AIS_ERR_NO_SPACE;
    if (data.length > 0) memcpy(eventData, data.data, data.length);
    return SA_AIS_OK;
}

static SaAisErrorT published(void *about, const void *reply) {
    const struct evt_publish_reply *given = reply;
    struct event *event = about;
    event->content.id = given->id;
    event->content.time = given->time;
    return SA_AIS_OK;
}

SaAisErrorT saEvtEventPublish(SaEvtEventHandleT eventHandle, const void *eventData, SaSizeT eventDataSize,
                              SaEvtEventIdT *eventId) {
    if (eventId == NULL) return SA_AIS_ERR_INVALID_PARAM;
    if (eventData == NULL && AIS_OPENAIS) eventDataSize = 0;
    if (eventData == NULL && eventDataSize > 0) return SA_AIS_ERR_INVALID_PARAM;
    if (eventDataSize > SA_EVT_DATA_MAX_LEN) return SA_AIS_ERR_TOO_BIG;
    ENTER(struct event *event, object_enter(&EVENT, eventHandle));
    struct session *session = event->object.session;
    TRY(object_allows(event->object.parent, SA_EVT_CHANNEL_PUBLISHER));
    const struct evt_published_event *content = &event->content;
    struct evt_publish_request request = {
        .channel = event->object.parent->number,
        .patterns = {content->patterns.items, content->patterns.count},
        .priority = content->priority,
        .retention = content->retention,
        .publisher = content->publisher,
        .data = {eventData, (size_t)eventDataSize},
    };
    const struct operation *operation = content->retention > 0 ? &EVT_RETAIN : &EVT_PUBLISH;
    SaAisErrorT error = session_call(session, operation, &request, SA_TIME_END, published, event);
    if (error == SA_AIS_OK) *eventId = event->content.id;
    return error;
}
