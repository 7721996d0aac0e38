/* Connections to simulated services, on virtual time: what the test program needs beside native/ais/src/wire.h. */
#ifndef WIRES_H
#define WIRES_H

#include <stddef.h>
#include <stdint.h>

/* The process that calls of this thread belong to, from now on. */
void wires_process(uint32_t process);

void wires_time(int64_t steady, int64_t calendar);
/* When the next alarm is due, on the steady clock. */
int64_t wires_alarm(void);

void wires_connected(uint32_t number, uint32_t error);
void wires_event(uint32_t number, const void *event, size_t length);
void wires_ended(uint32_t number);

#endif
