# The part of Corosync 1's libconfdb that cman_tool needs: docs/operating/cman/cman.md.
#   make                  builds it
#   make install          installs the library; then run ldconfig
PREFIX ?= /usr/local
LIBDIR ?= $(PREFIX)/lib
BUILD ?= ../build/confdb
CFLAGS ?= -O2 -g

LIBRARY = $(BUILD)/libconfdb.so.4

$(LIBRARY): confdb.c confdb.map Makefile
	mkdir -p $(BUILD)
	$(CC) -std=gnu99 -Wall -Wextra -Wno-unused-parameter -fPIC $(CPPFLAGS) $(CFLAGS) \
	  -shared -Wl,-soname,libconfdb.so.4,--version-script=confdb.map -o $@ confdb.c $(LDFLAGS)

install: $(LIBRARY)
	install -D -m 755 $(LIBRARY) $(DESTDIR)$(LIBDIR)/libconfdb.so.4

.PHONY: install
