#define _GNU_SOURCE
#include "exit_notice.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

bool exit_notice_open(struct exit_notice *notice) {
    *notice = (struct exit_notice){.epoll = epoll_create1(EPOLL_CLOEXEC), .writer = -1};
    if (notice->epoll < 0) return false;
    if (socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, notice->sockets) == 0) return true;
    close(notice->epoll);
    return false;
}

void exit_notice_close_writer(struct exit_notice *notice) {
    if (notice->writer >= 0) close(notice->writer);
    notice->writer = -1;
}

void exit_notice_close(struct exit_notice *notice) {
    exit_notice_close_writer(notice);
    close(notice->epoll);
    close(notice->sockets[0]);
    close(notice->sockets[1]);
}

static bool send_descriptor(int to, int descriptor) {
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof descriptor)] = {0};
    struct iovec byte = {&(char){0}, 1};
    struct msghdr message = {.msg_iov = &byte, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
    struct cmsghdr *head = CMSG_FIRSTHDR(&message);
    *head = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof descriptor), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    memcpy(CMSG_DATA(head), &descriptor, sizeof descriptor);
    return sendmsg(to, &message, MSG_NOSIGNAL) == 1;
}

/* Returns -1 if there is no pipe yet, and in a process without /proc or with another user. */
static int open_writer(const struct exit_notice *notice) {
    int reader;
    char path[32];
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof reader)];
    struct iovec byte = {&(char){0}, 1};
    struct msghdr message = {.msg_iov = &byte, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
    if (recvmsg(notice->sockets[0], &message, MSG_PEEK | MSG_CMSG_CLOEXEC) != 1) return -1;
    struct cmsghdr *head = CMSG_FIRSTHDR(&message);
    if (head == NULL || head->cmsg_len != CMSG_LEN(sizeof reader)) return -1;
    memcpy(&reader, CMSG_DATA(head), sizeof reader);
    snprintf(path, sizeof path, "/proc/self/fd/%d", reader);
    int writer = open(path, O_WRONLY | O_CLOEXEC | O_NONBLOCK);
    close(reader);
    return writer;
}

void exit_notice_arm(struct exit_notice *notice) {
    int ends[2];
    int writer = open_writer(notice);
    if (writer >= 0) {
        exit_notice_close_writer(notice);
        notice->writer = writer;
        return;
    }
    /* The kernel closes a descriptor for which the recipient has no room, and that removes the earlier pipe from the epoll set. */
    recv(notice->sockets[0], &(char){0}, 1, 0);
    exit_notice_close_writer(notice);
    if (pipe2(ends, O_CLOEXEC) < 0) return;
    struct epoll_event event = {.events = EPOLLIN};
    bool is_armed = epoll_ctl(notice->epoll, EPOLL_CTL_ADD, ends[0], &event) == 0 && send_descriptor(notice->sockets[1], ends[0]);
    close(ends[0]);
    if (is_armed) notice->writer = ends[1];
    else close(ends[1]);
}
