# The library through which programs of the old cluster suite read their configuration: native/ccs/README.md.
#   make                  builds it
#   make install          installs the library; then run ldconfig
PREFIX ?= /usr/local
LIBDIR ?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
BUILD ?= ../build/ccs
CFLAGS ?= -O2 -g

LIBRARY = $(BUILD)/libccs.so.3

$(LIBRARY): $(wildcard *.c *.h) Makefile
	mkdir -p $(BUILD)
	$(CC) -std=c99 -Wall -Wextra -fPIC -fvisibility=hidden $(CPPFLAGS) $(CFLAGS) \
	  -shared -Wl,-soname,libccs.so.3 -o $@ $(wildcard *.c) $(LDFLAGS) -pthread

install: $(LIBRARY)
	install -D -m 755 $(LIBRARY) $(DESTDIR)$(LIBDIR)/libccs.so.3
	ln -sf libccs.so.3 $(DESTDIR)$(LIBDIR)/libccs.so
	install -D -m 644 ccs.h $(DESTDIR)$(INCLUDEDIR)/ccs.h

.PHONY: install
