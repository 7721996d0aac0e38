/*
 * Makes a selection object readable in all processes that share it, when the last one with a watcher exits or executes another program.
 *
 * A forked child gets no watcher before it uses the handle, because a process with threads cannot enter a user or mount namespace.
 * So when its parent ends later, only the kernel can wake a child that polls. The child's Dispatch then makes it the receiver.
 */
#pragma once

#include <stdbool.h>

struct exit_notice {
    /* An epoll descriptor with the read end of the pipe. */
    int epoll;
    /* A socket pair whose one message carries the read end of a pipe. So that end outlives its creator, and any process can close it. */
    int sockets[2];
    /* The pipe's write end, in the processes with a watcher; otherwise -1. */
    int writer;
};

bool exit_notice_open(struct exit_notice *notice);
void exit_notice_close(struct exit_notice *notice);
/* Adds this process to the pipe's writers, or else replaces the pipe. Without the resources, `writer` is -1 afterwards. */
void exit_notice_arm(struct exit_notice *notice);
void exit_notice_close_writer(struct exit_notice *notice);
