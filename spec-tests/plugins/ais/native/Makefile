# The test program for the C libraries, which puppet.ts runs. build.ts sets BUILD, and lists the libraries' objects in LIBRARY.
CFLAGS ?= -O1 -g
SOURCES = ../../../../native/ais

# Waits that turns.c has a say in.
WAITS = pthread_mutex_lock pthread_mutex_unlock pthread_cond_wait pthread_cond_signal sem_wait sem_post
WAITS += pthread_create pthread_join poll epoll_ctl eventfd_write
OBJECTS = $(LIBRARY) $(BUILD)/puppet.o $(BUILD)/wires.o $(BUILD)/turns.o
FAMILY ?= opensaf
FLAGS = $(if $(filter opensaf,$(FAMILY)),-DSA_AIS_OPENSAF) -std=gnu11 -Wall -Wextra -pthread -I$(SOURCES)/include -I$(SOURCES)/src -MMD

$(BUILD)/puppet: $(OBJECTS)
	$(CC) -rdynamic $(WAITS:%=-Wl,--wrap=%) -o $@ $^ $(CFLAGS) $(SANITIZE) -pthread

# The program itself is no part of what is looked at.
$(BUILD)/%.o: %.c Makefile
	@mkdir -p $(@D)
	$(CC) $(FLAGS) $(CFLAGS) -c -o $@ $<

# An earlier build may depend on a header that no longer exists.
%.h: ;
-include $(wildcard $(BUILD)/*.d)
