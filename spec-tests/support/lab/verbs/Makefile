# The stand-in for libibverbs and its card; needs Debian's libibverbs-dev. BUILD is where libibverbs.so.1 goes.
BUILD ?= ../../../../node_modules/.cache/verbs
CFLAGS ?= -O2 -g

SOURCES = $(wildcard *.c)
LIBRARY = $(BUILD)/libibverbs.so.1

$(LIBRARY): $(SOURCES) card.h libibverbs.map Makefile
	mkdir -p $(BUILD)
	$(CC) -std=gnu11 -Wall -Wextra -Werror -fPIC -fvisibility=default $(CPPFLAGS) $(CFLAGS) -pthread -shared \
	  -Wl,-soname,libibverbs.so.1,--version-script=libibverbs.map -o $@.$$$$ $(SOURCES) $(LDFLAGS) && mv $@.$$$$ $@
