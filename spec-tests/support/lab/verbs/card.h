/*
 * A stand-in for libibverbs and RDMA cards: one with RoCE v2, or two with InfiniBand. Their datagrams are ordinary UDP on this machine's
 * own addresses. Programs reach it through the real library's binary interface; the header here is the real one.
 *
 * One lock guards everything. One thread is the card: it reads and writes the program's memory at its own time, as a card does.
 */
#ifndef CARD_H
#define CARD_H

#include <infiniband/verbs.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/uio.h>

/* The header defines macros with these names; this library exports the symbols themselves. */
#undef ibv_reg_mr
#undef ibv_query_port

enum { MAX_SGES = 16, MAX_INLINE = 512, MAX_REQUESTS = 32768, MAX_COMPLETIONS = 131072, GRH_BYTES = 40 };
enum { MAX_MESSAGE = 8 << 20, MAX_PAYLOAD = 4096, PORT = 1, DEVICES = 2, MAX_PARTITIONS = 8 };

/* An event behind a file descriptor, which is readable while events are pending. */
struct notice {
  struct notice *next;
  void *about;
  struct ibv_async_event event;
};
struct notices {
  int fd;
  struct notice *first;
};

struct context {
  struct ibv_context context;
  struct notices events;
  struct context *next;
};

struct domain {
  struct ibv_pd pd;
  int users;
};

struct region {
  struct ibv_mr mr;
  int access;
  struct region *next;
};

/* The fields by which an InfiniBand port accepts a packet. */
struct route {
  uint16_t lid, pkey;
  bool has_grh;
  union ibv_gid gid;
};

struct address {
  struct ibv_ah ah;
  union ibv_gid from, to;
  struct route route;
  /* `wishes.neighbours` at creation: an adapter copies the MAC address into the handle. */
  unsigned neighbours;
};

struct channel {
  struct ibv_comp_channel channel;
  struct notices notices;
};

/* A posted work request. */
struct request {
  uint64_t id;
  enum ibv_wr_opcode opcode;
  unsigned flags;
  uint32_t immediate;
  int count;
  uint32_t length;
  uint32_t queue_pair, key;
  union ibv_gid from, to;
  struct route route;
  unsigned neighbours;
  /* For reliable connections: the number of its first packet, assigned when sending starts. */
  uint32_t first;
  bool is_numbered;
};

/* Work requests in posting order. As on real adapters, a slot is freed when a completion is polled. */
struct work {
  struct request *requests;
  struct ibv_sge *sges;
  uint8_t *inlined;
  uint32_t size, most_sges, most_inline;
  uint64_t posted, taken, freed;
};

struct completion {
  struct ibv_wc wc;
  uint32_t queue_pair;
  struct work *work;
  /* Polling a send completion frees this slot and all before it. A receive completion frees one slot. */
  uint64_t place;
  bool is_receive;
};

struct completions {
  struct ibv_cq cq;
  struct completion *ring;
  uint32_t first, size;
  _Atomic uint32_t count;
  enum { SLEEPING, ANY, SOLICITED } armed;
  bool is_dead;
  uint32_t events, failures;
  int users;
};

struct shared_receives {
  struct ibv_srq srq;
  struct work work;
  uint32_t limit, events;
  int users;
};

struct queue_pair {
  struct ibv_qp qp;
  struct queue_pair *next;
  int socket;
  bool signals_all;
  struct work sends, own_receives, *receives;
  struct ibv_qp_attr attributes;
  struct ibv_qp_init_attr asked;
  uint32_t events;
  union ibv_gid from, to;
  /* Packet numbers of a reliable connection: the next to send, the first unacknowledged, and the next expected. */
  uint32_t next_packet, unacknowledged, expected;
  uint64_t deadline;
  int retries, receiver_retries;
  bool is_waiting, has_complained;
  /* The receive request for the arriving message. */
  struct request receive;
  struct ibv_sge receive_sges[MAX_SGES];
  uint32_t arrived;
  bool is_arriving;
};

/* The header before each payload. */
struct packet {
  uint32_t magic, destination, source, key, number, immediate;
  uint8_t kind, flags;
  uint16_t delay;
  struct route route;
};
enum { MAGIC = 0x7642a11e };
enum packet_kind { DATAGRAM = 1, PART, ACKNOWLEDGEMENT, GAP, NOT_READY, REFUSAL };
enum { HAS_IMMEDIATE = 1, IS_SOLICITED = 2, IS_FIRST = 4, IS_LAST = 8 };

/* card.c */
extern struct card {
  pthread_mutex_t lock;
  pthread_cond_t acknowledged;
  struct context *contexts;
  struct queue_pair *queue_pairs;
  struct region *regions;
} card;
void lock_card(void);
void unlock_card(void);
int start_card(void);
void ring_doorbell(void);
int watch_socket(struct queue_pair *pair);
uint64_t microseconds(void);

/* control.c: the behaviour that the test has requested. */
extern struct wishes {
  /* The status of the next send completion. */
  enum ibv_wc_status next_status;
  bool is_port_down, is_dark, is_gone, holds_sends, ends_in_sqe;
  enum ibv_mtu mtu;
  uint64_t memory_limit;
  unsigned loss;
  /* How often the MAC addresses of all hosts have changed. */
  unsigned neighbours;
} wishes;
int open_control(void);
void read_control(void);
/* True, with errno set, if the function of this name shall fail now, or the device is gone. */
bool is_refused(const char *function);
bool is_absent(const union ibv_gid *gid);
/* Consumes the status requested for the next send; success by default. */
enum ibv_wc_status wished_status(void);
bool has_port(void);

/* addresses.c: the table of GIDs, which follows the addresses of the machine. */
/* From an IPv4 or IPv6 address. */
bool read_gid(const char *text, union ibv_gid *gid);
int open_addresses(void);
/* Rescans the addresses and notifies every context of changes. */
void read_addresses(void);
void hide_address(const union ibv_gid *gid, bool is_hidden);
bool has_link(void);
int gid_count(void);
/* Null for an empty entry. */
const struct ibv_gid_entry *gid_at(unsigned index);

/* infiniband.c */
extern struct subnet {
  bool is_used, needs_grh, is_unplugged[DEVICES];
  /* The IPv4 address of this host, over which both devices send. */
  union ibv_gid host;
  /* How often the subnet manager has assigned new LIDs. */
  unsigned sweeps;
  uint16_t pkeys[MAX_PARTITIONS];
} subnet;
/* Returns false for another command. */
bool obey_subnet(const char *verb, const char *what, const char *more);
uint16_t lid_of(const struct ibv_context *context);
struct ibv_gid_entry port_gid_of(const struct ibv_context *context);
bool is_plugged(const struct ibv_context *context);
/* False if the attributes are invalid. */
bool find_route(const struct ibv_ah_attr *attributes, struct address *address);
bool accepts(const struct queue_pair *pair, const struct route *route);

/* device.c */
int number_of(const struct ibv_context *context);

/* notices.c */
int open_notices(struct notices *notices);
void close_notices(struct notices *notices);
int notify(struct notices *notices, void *about, const struct ibv_async_event *event);
int next_notice(struct notices *notices, void **about, struct ibv_async_event *event);
void forget_notices(struct notices *notices, const void *about);
void tell_all(enum ibv_event_type type);

/* work.c */
int open_work(struct work *work, uint32_t size, uint32_t most_sges, uint32_t most_inline);
void close_work(struct work *work);
void clear_work(struct work *work);
struct request *request_at(const struct work *work, uint64_t place);
struct ibv_sge *sges_at(const struct work *work, uint64_t place);
int post_receives(struct work *work, struct ibv_recv_wr *wr, struct ibv_recv_wr **bad);
int post_sends(struct ibv_qp *qp, struct ibv_send_wr *wr, struct ibv_send_wr **bad);
/* Null unless the whole range is registered in the domain, with write access if required. */
void *memory_of(const struct ibv_sge *sge, const struct ibv_pd *pd, bool is_written);

int post_receives_to_queue_pair(struct ibv_qp *qp, struct ibv_recv_wr *wr, struct ibv_recv_wr **bad);
int post_shared_receives(struct ibv_srq *srq, struct ibv_recv_wr *wr, struct ibv_recv_wr **bad);
/* Called with the lock, before an object is destroyed. */
void await_acknowledgements(const char *function, const uint32_t *taken, const uint32_t *acknowledged);

/* completions.c */
void complete(struct ibv_cq *cq, struct completion completion, bool is_solicited);
/* Puts the queue and its queue pairs into the error state. */
void overflow_completions(struct ibv_cq *cq);
void forget_completions(struct ibv_cq *cq, uint32_t queue_pair);
int poll_completions(struct ibv_cq *cq, int most, struct ibv_wc *wc);
int arm_completions(struct ibv_cq *cq, int solicited_only);

/* queue-pairs.c */
void complete_send(struct queue_pair *pair, uint64_t place, enum ibv_wc_status status);
void complete_receive(struct queue_pair *pair, struct ibv_wc wc, bool is_solicited);
/* Puts the queue pair into the error state and flushes its requests. */
void fail_queue_pair(struct queue_pair *pair);
/* Takes the next posted receive; false if there is none. */
bool take_receive(struct queue_pair *pair);
/* Copies to that receive's memory, from its byte `offset` on; false if it is not registered. */
bool scatter(const struct queue_pair *pair, uint32_t offset, const void *bytes, uint32_t length);
void send_packet(struct queue_pair *pair, const union ibv_gid *from, const union ibv_gid *to, const struct packet *packet,
                 const struct iovec *payload, int count);

/* datagrams.c and connections.c: the two kinds of queue pairs. */
struct arrival {
  struct packet packet;
  const uint8_t *payload;
  uint32_t length;
  union ibv_gid from, to;
};
void send_datagrams(struct queue_pair *pair);
void take_datagram(struct queue_pair *pair, const struct arrival *arrival);
void send_parts(struct queue_pair *pair);
void take_part(struct queue_pair *pair, const struct arrival *arrival);
/* Microseconds until the connection's next timer; UINT64_MAX if there is none. */
uint64_t look_at_timers(struct queue_pair *pair, uint64_t now);

#endif
