#include "evt.h"

const struct kind SUBSCRIPTION = {.size = sizeof(struct subscription)};

static struct subscription *find_subscription(const struct object *channel, SaEvtSubscriptionIdT id) {
    for (struct object *one = channel->children; one != NULL; one = one->next) {
        struct subscription *subscription = (struct subscription *)one;
        if (one->kind == &SUBSCRIPTION && subscription->id == id) return subscription;
    }
    return NULL;
}

static SaAisErrorT read_filters(const SaEvtEventFilterArrayT *filters, struct evt_filter *read) {
    if (filters == NULL || filters->filtersNumber > MAX_PATTERNS) return SA_AIS_ERR_INVALID_PARAM;
    if (filters->filtersNumber > 0 && filters->filters == NULL) return SA_AIS_ERR_INVALID_PARAM;
    for (SaSizeT i = 0; i < filters->filtersNumber; i++) {
        const SaEvtEventFilterT *one = &filters->filters[i];
        if (one->filterType < SA_EVT_PREFIX_FILTER || one->filterType > SA_EVT_PASS_ALL_FILTER) {
            return SA_AIS_ERR_INVALID_PARAM;
        }
        read[i] = (struct evt_filter){.type = one->filterType};
        if (one->filterType == SA_EVT_PASS_ALL_FILTER) continue;
        SaSizeT size = one->filter.patternSize;
        if (size > MAX_PATTERN_BYTES || (size > 0 && one->filter.pattern == NULL)) return SA_AIS_ERR_INVALID_PARAM;
        read[i].pattern = (struct proto_bytes){one->filter.pattern, (size_t)size};
    }
    return SA_AIS_OK;
}

SaAisErrorT saEvtEventSubscribe(SaEvtChannelHandleT channelHandle, const SaEvtEventFilterArrayT *filters,
                                SaEvtSubscriptionIdT subscriptionId) {
    struct evt_filter read[MAX_PATTERNS];
    TRY(read_filters(filters, read));
    ENTER(struct object *channel, object_enter(&CHANNEL, channelHandle));
    struct session *session = channel->session;
    if (((struct evt *)session)->callbacks.saEvtEventDeliverCallback == NULL) return SA_AIS_ERR_INIT;
    TRY(object_allows(channel, SA_EVT_CHANNEL_SUBSCRIBER));
    if (find_subscription(channel, subscriptionId) != NULL) return SA_AIS_ERR_EXIST;
    /* Registered before the call, because events may arrive before the reply. */
    struct subscription *subscription = object_create(channel, &SUBSCRIPTION);
    if (subscription == NULL) return SA_AIS_ERR_NO_MEMORY;
    SaUint64T handle = subscription->object.handle;
    subscription->id = subscriptionId;
    struct evt_subscribe_request request = {channel->number, subscription->object.number,
                                            {read, (size_t)filters->filtersNumber}, AIS_OPENAIS};
    SaAisErrorT error = object_call(session, &EVT_SUBSCRIBE, &request);
    if (error != SA_AIS_OK) object_close_handle(session, &SUBSCRIPTION, handle);
    return error;
}

SaAisErrorT saEvtEventUnsubscribe(SaEvtChannelHandleT channelHandle, SaEvtSubscriptionIdT subscriptionId) {
    ENTER(struct object *channel, object_enter(&CHANNEL, channelHandle));
    struct subscription *subscription = find_subscription(channel, subscriptionId);
    if (subscription == NULL) return SA_AIS_ERR_NOT_EXIST;
    struct evt_unsubscribe_request request = {subscription->object.number};
    object_close(subscription);
    return object_call(channel, &EVT_UNSUBSCRIBE, &request);
}
