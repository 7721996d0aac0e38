/* Without an argument, this program records two lines and crashes. With the name of a blackbox, it prints that. */
#include <stdio.h>
#include <stdlib.h>

#include "chorale-blackbox.h"

static void print(const chorale_blackbox_entry *entry, void *out) { fprintf(out, "[%s] %s\n", entry->subsystem, entry->text); }

int main(int argc, char **argv) {
  if (argc > 1) {
    if (chorale_blackbox_read(argv[1], print, stdout) >= 0) return 0;
    perror(argv[1]);
    return 1;
  }
  chorale_blackbox *blackbox = chorale_blackbox_open("shop.blackbox", 0);
  if (blackbox == NULL) perror("shop.blackbox");
  chorale_blackbox_record(blackbox, LOG_INFO, "ORDERS", "accepted order %d", 17);
  chorale_blackbox_record(blackbox, LOG_DEBUG, "PAY", "charging order %d", 17);
  abort();
}
