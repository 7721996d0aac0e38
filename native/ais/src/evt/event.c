#include <stdlib.h>
#include <string.h>

#include "arguments.h"
#include "evt.h"
#include "messages/evt_operations.h"

static void event_freed(struct object *object) { proto_free(&((struct event *)object)->memory); }

const struct kind EVENT = {.size = sizeof(struct event), .freed = event_freed};

SaAisErrorT saEvtEventAllocate(SaEvtChannelHandleT channelHandle, SaEvtEventHandleT *eventHandle) {
    struct object *channel;
    if (eventHandle == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = object_enter(&CHANNEL, channelHandle, &channel);
    if (error != SA_AIS_OK) return error;
    struct event *event = object_create(channel->session, &EVENT);
    if (event == NULL) return object_leave(channel, SA_AIS_ERR_NO_MEMORY);
    event->channel = channel->number;
    event->content.priority = SA_EVT_LOWEST_PRIORITY;
    event->content.time = (int64_t)SA_TIME_UNKNOWN;
    *eventHandle = event->object.handle;
    return object_leave(channel, SA_AIS_OK);
}

SaAisErrorT saEvtEventFree(SaEvtEventHandleT eventHandle) {
    struct event *event;
    SaAisErrorT error = object_enter(&EVENT, eventHandle, &event);
    if (error != SA_AIS_OK) return error;
    object_close(event);
    return object_leave(event, SA_AIS_OK);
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
        void *copy = proto_alloc(&memory, length + 1);
        if (copy != NULL && length > 0) memcpy(copy, array->patterns[i].pattern, length);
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
    struct event *event;
    struct proto_bytes publisher;
    if (priority > SA_EVT_LOWEST_PRIORITY || retentionTime < 0) return SA_AIS_ERR_INVALID_PARAM;
    if (patternArray != NULL && !is_valid(patternArray)) return SA_AIS_ERR_INVALID_PARAM;
    if (publisherName != NULL && name_bytes(publisherName, &publisher) != SA_AIS_OK) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = object_enter(&EVENT, eventHandle, &event);
    if (error != SA_AIS_OK) return error;
    if (event->is_delivered) return object_leave(event, SA_AIS_ERR_ACCESS);
    if (patternArray != NULL && !set_patterns(event, patternArray)) return object_leave(event, SA_AIS_ERR_NO_MEMORY);
    event->content.priority = priority;
    event->content.retention = retentionTime;
    if (publisherName != NULL) {
        name_copy(&event->publisher, publisher);
        event->content.publisher = (struct proto_bytes){event->publisher.value, event->publisher.length};
    }
    return object_leave(event, SA_AIS_OK);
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
    struct event *event;
    SaAisErrorT error = object_enter(&EVENT, eventHandle, &event);
    if (error != SA_AIS_OK) return error;
    const struct evt_published_event *content = &event->content;
    if (priority != NULL) *priority = (SaEvtEventPriorityT)content->priority;
    if (retentionTime != NULL) *retentionTime = content->retention;
    if (publisherName != NULL) name_copy(publisherName, content->publisher);
    if (publishTime != NULL) *publishTime = content->time;
    if (eventId != NULL) *eventId = content->id;
    if (patternArray == NULL) return object_leave(event, SA_AIS_OK);
    if (patternArray->patterns == NULL) return object_leave(event, give_patterns(event, patternArray));
    return object_leave(event, fill_patterns(event, patternArray));
}

#if !AIS_OPENAIS
SaAisErrorT saEvtEventPatternFree(SaEvtEventHandleT eventHandle, SaEvtEventPatternT *patterns) {
    struct event *event;
    if (patterns == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = object_enter(&EVENT, eventHandle, &event);
    if (error != SA_AIS_OK) return error;
    for (size_t i = 0; i < event->content.patterns.count; i++) free(patterns[i].pattern);
    free(patterns);
    return object_leave(event, SA_AIS_OK);
}
#endif

/* ---- Data ---- */

SaAisErrorT saEvtEventDataGet(SaEvtEventHandleT eventHandle, void *eventData, SaSizeT *eventDataSize) {
    struct event *event;
    if (eventDataSize == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = object_enter(&EVENT, eventHandle, &event);
    if (error != SA_AIS_OK) return error;
    /* openais programs query the size this way, even for an event that was not delivered. */
    bool has_data = event->is_delivered || (AIS_OPENAIS && eventData == NULL);
    if (!has_data) return object_leave(event, SA_AIS_ERR_BAD_HANDLE);
    struct proto_bytes data = event->content.data;
    SaSizeT room = *eventDataSize;
    *eventDataSize = data.length;
    if (eventData == NULL || room < data.length) return object_leave(event, SA_AIS_ERR_NO_SPACE);
    if (data.length > 0) memcpy(eventData, data.data, data.length);
    return object_leave(event, SA_AIS_OK);
}

static void published(void *about, const void *reply) {
    const struct evt_publish_reply *given = reply;
    struct event *event = about;
    event->content.id = given->id;
    event->content.time = given->time;
}

SaAisErrorT saEvtEventPublish(SaEvtEventHandleT eventHandle, const void *eventData, SaSizeT eventDataSize,
                              SaEvtEventIdT *eventId) {
    struct event *event;
    if (eventId == NULL) return SA_AIS_ERR_INVALID_PARAM;
    if (eventData == NULL && AIS_OPENAIS) eventDataSize = 0;
    if (eventData == NULL && eventDataSize > 0) return SA_AIS_ERR_INVALID_PARAM;
    if (eventDataSize > SA_EVT_DATA_MAX_LEN) return SA_AIS_ERR_TOO_BIG;
    SaAisErrorT error = object_enter(&EVENT, eventHandle, &event);
    if (error != SA_AIS_OK) return error;
    struct session *session = event->object.session;
    const struct channel *channel = object_numbered(session, &CHANNEL, event->channel);
    bool may_publish = channel != NULL && (channel->flags & SA_EVT_CHANNEL_PUBLISHER) != 0 && !event->is_delivered;
    if (!may_publish) return object_leave(event, SA_AIS_ERR_ACCESS);
    const struct evt_published_event *content = &event->content;
    struct evt_publish_request request = {
        .channel = event->channel,
        .patterns = {content->patterns.items, content->patterns.count},
        .priority = content->priority,
        .retention = content->retention,
        .publisher = content->publisher,
        .data = {eventData, (size_t)eventDataSize},
    };
    const struct operation *operation = content->retention > 0 ? &EVT_RETAIN : &EVT_PUBLISH;
    error = session_call(session, operation, &request, SA_TIME_END, published, event);
    if (error == SA_AIS_OK) *eventId = event->content.id;
    return object_leave(event, error);
}
