#include "evt.h"

enum {
    /* A quarter of the service's window per priority, so that the program never waits for the window to reopen. */
    ACK_EVENTS = 32,
    ACK_BYTES = 128 * 1024,
    /* A loss notice comes before every event. */
    LOSS_PRIORITY = SA_EVT_HIGHEST_PRIORITY - 1
};

/* ---- Acknowledging consumed events, in batches to keep the cost low ---- */

static void acknowledge(struct evt *evt, struct evt_taken *taken) {
    struct evt_taken_priority priorities[SA_EVT_LOWEST_PRIORITY + 1];
    size_t count = 0;
    for (uint32_t i = 0; i <= SA_EVT_LOWEST_PRIORITY; i++) {
        if (evt->taken[i].events == 0) continue;
        priorities[count] = evt->taken[i];
        priorities[count++].priority = i;
        evt->taken[i] = (struct evt_taken_priority){0};
    }
    taken->priorities.items = priorities;
    taken->priorities.count = count;
    session_call_background(&evt->session, &EVT_TAKEN, taken);
}

static void count_taken(struct evt *evt, uint32_t priority, size_t bytes) {
    if (priority > SA_EVT_LOWEST_PRIORITY) return;
    struct evt_taken_priority *taken = &evt->taken[priority];
    taken->events++;
    taken->bytes += (uint32_t)bytes;
    if (taken->events >= ACK_EVENTS || taken->bytes >= ACK_BYTES) acknowledge(evt, &(struct evt_taken){0});
}

/* ---- Callbacks ---- */

struct delivery {
    struct callback callback;
    uint32_t subscription;
    SaEvtSubscriptionIdT id;
    SaEvtEventHandleT event;
    SaSizeT size;
    /* The size of the encoded event; 0 for a loss notice. */
    size_t bytes;
    /* The channel and the event id, if the event is retained. */
    struct evt_undelivered retained;
    bool is_taken;
};

static bool is_valid(struct callback *callback) {
    return object_numbered(callback->session, &SUBSCRIPTION, ((struct delivery *)callback)->subscription) != NULL;
}

static void acknowledge_loss(struct evt *evt, uint32_t subscription) {
    acknowledge(evt, &(struct evt_taken){.losses = {&subscription, 1}});
}

static void take_loss(struct evt *evt, uint32_t number) {
    struct subscription *subscription = object_numbered(&evt->session, &SUBSCRIPTION, number);
    if (subscription != NULL) subscription->loss_read_at = wire_now(WIRE_MONOTONIC);
    acknowledge_loss(evt, number);
}

static void taken(struct callback *callback) {
    struct delivery *delivery = (struct delivery *)callback;
    struct evt *evt = (struct evt *)callback->session;
    delivery->is_taken = true;
    if (callback->priority == LOSS_PRIORITY) take_loss(evt, delivery->subscription);
    else count_taken(evt, (uint32_t)callback->priority, delivery->bytes);
}

static void run(struct callback *callback) {
    const struct delivery *delivery = (struct delivery *)callback;
    const struct evt *evt = (struct evt *)callback->session;
    evt->callbacks.saEvtEventDeliverCallback(delivery->id, delivery->event, delivery->size);
}

/* An undelivered retained event is reported to the service at once, because another subscription may be waiting for it. */
static void freed(struct callback *callback) {
    const struct delivery *delivery = (struct delivery *)callback;
    if (delivery->is_taken) return;
    object_close_handle(callback->session, &EVENT, delivery->event);
    taken(callback);
    if (delivery->retained.event == 0) return;
    acknowledge((struct evt *)callback->session, &(struct evt_taken){.undelivered = {&delivery->retained, 1}});
}

/* ---- Notices ---- */

/* Creates an event to deliver, still without content. */
static struct event *create_event(struct session *session, const struct subscription *subscription) {
    struct event *event = object_create(subscription == NULL ? &session->object : subscription->object.parent, &EVENT);
    if (event != NULL) event->is_delivered = true;
    return event;
}

/* Queues an event for a subscription. It counts as consumed if the subscription has ended, and is lost if memory runs out. */
static void deliver(struct event *event, uint32_t number, int priority, size_t bytes) {
    struct session *session = event->object.session;
    const struct subscription *subscription = object_numbered(session, &SUBSCRIPTION, number);
    struct delivery *delivery = callback_create(session, sizeof *delivery, run);
    if (delivery == NULL) {
        object_close(event);
        return;
    }
    delivery->callback.priority = priority;
    delivery->callback.valid = is_valid;
    delivery->callback.taken = taken;
    delivery->callback.freed = freed;
    delivery->subscription = number;
    delivery->event = event->object.handle;
    delivery->size = event->content.data.length;
    delivery->bytes = bytes;
    if (subscription != NULL) {
        delivery->id = subscription->id;
        if (event->content.retention > 0) {
            delivery->retained = (struct evt_undelivered){event->object.parent->number, event->content.id};
        }
    }
    session_queue(delivery);
}

void evt_delivery(struct session *session, const void *message) {
    const struct evt_delivery *notice = message;
    struct event *event = create_event(session, object_numbered(session, &SUBSCRIPTION, notice->subscription));
    if (event == NULL) return;
    /* The decoded event points into these bytes, so it keeps a copy. */
    size_t length = notice->event.length;
    void *copy = proto_copy(&event->memory, notice->event);
    bool is_read = copy != NULL && proto_read(&evt_published_event_type, copy, length, &event->memory, &event->content);
    if (is_read) deliver(event, notice->subscription, (int)event->content.priority, length);
    else object_close(event);
}

void evt_lost(struct session *session, const void *message) {
    static const struct proto_bytes pattern = {SA_EVT_LOST_EVENT, sizeof SA_EVT_LOST_EVENT - 1};
    const struct evt_lost *notice = message;
    const struct subscription *subscription = object_numbered(session, &SUBSCRIPTION, notice->subscription);
    if (subscription != NULL && wire_now(WIRE_MONOTONIC) - notice->age < subscription->loss_read_at) {
        acknowledge_loss((struct evt *)session, notice->subscription);
        return;
    }
    struct event *event = create_event(session, subscription);
    if (event == NULL) return;
    event->content = (struct evt_published_event){
        .id = SA_EVT_EVENTID_LOST, .patterns = {&pattern, 1}, .priority = SA_EVT_HIGHEST_PRIORITY};
    deliver(event, notice->subscription, LOSS_PRIORITY, 0);
}
