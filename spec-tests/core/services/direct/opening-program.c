/* Opens the name of its second argument and closes it again, as often as the first says; prints how often that went well. */
#include <chorale-direct.h>
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv) {
  char error[CHORALE_DIRECT_ERROR_BYTES];
  int opened = 0;
  for (int i = 0; argc > 2 && i < atoi(argv[1]); i++) {
    chorale_direct *direct = chorale_direct_open(argv[2], NULL, error);
    if (direct == NULL) {
      printf("error %s\n", error);
      continue;
    }
    opened++;
    /* Others that come and go are met, as far as they are there. */
    struct chorale_direct_event event;
    while (chorale_direct_wait(direct, &event, 1) > 0) {
    }
    chorale_direct_close(direct);
  }
  printf("opened %d\n", opened);
  return 0;
}
