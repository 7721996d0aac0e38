#define _GNU_SOURCE
#include "exit_notice.h"

#include <fcntl.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

bool exit_notice_open(struct exit_notice *notice, int epoll) {
    *notice = (struct exit_notice){.epoll = epoll, .writer = -1};
    return socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, notice->sockets) == 0;
}

void exit_notice_close_writer(struct exit_notice *notice) {
    if (notice->writer >= 0) close(notice->writer);
    notice->writer = -1;
}

void exit_notice_close(struct exit_notice *notice) {
    exit_notice_close_writer(notice);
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

void exit_notice_arm(struct exit_notice *notice) {
    int ends[2];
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
