# The runtime of the clients that "chorale proto --c" generates: docs/reference/plugins/rpc.md. Needs libqb's headers (Debian: libqb-dev).
#   make install     puts libchorale-rpc.a, its headers and its pkg-config file under PREFIX, and writes nothing here
PREFIX ?= /usr/local
LIBDIR ?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
CFLAGS ?= -O2 -g
OBJCOPY ?= objcopy

ifeq ($(filter /%,$(PREFIX)),)
$(error PREFIX must be an absolute path)
endif

# The other files of ../src belong to the SA Forum's libraries.
SHARED = call cancel daemon dispatch exit_notice fork objects proto_read proto_write requests seats selection session sharing siblings wait \
  watcher wire_libqb
SOURCES = $(wildcard *.c) $(SHARED:%=../src/%.c)

# The archive has one object, so that the runtime's own names cannot collide with those of a program.
install:
	install -d "$(DESTDIR)$(LIBDIR)/pkgconfig" "$(DESTDIR)$(INCLUDEDIR)/chorale"
	folder=$$(mktemp -d) && trap 'rm -rf "$$folder"' EXIT && \
	  $(CC) -std=gnu11 -Wall -Wextra -fPIC -pthread -I../include -I../src $(CPPFLAGS) $(CFLAGS) -fno-lto -r -o "$$folder/rpc.o" $(SOURCES) && \
	  $(OBJCOPY) --wildcard --keep-global-symbol='chorale_*' --keep-global-symbol='proto_*' "$$folder/rpc.o" && \
	  $(AR) rcs "$(DESTDIR)$(LIBDIR)/libchorale-rpc.a" "$$folder/rpc.o"
	install -m 644 rpc.h ../src/proto.h "$(DESTDIR)$(INCLUDEDIR)/chorale"
	printf '%s\n' 'Name: chorale-rpc' 'Description: the runtime of generated clients of Chorale plugins' 'Version: 1' \
	  'Libs: -L$(LIBDIR) -lchorale-rpc -lqb -pthread' 'Cflags: -I$(INCLUDEDIR)' > "$(DESTDIR)$(LIBDIR)/pkgconfig/chorale-rpc.pc"

.PHONY: install
