# Builds and installs lib$(NAME).so.4, with the symbol version $(SYMBOLS). The Makefiles of libconfdb and libevs include this.
PREFIX ?= /usr/local
LIBDIR ?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
MANDIR ?= $(PREFIX)/share/man
BUILD ?= ../build/$(NAME)
CFLAGS ?= -O2 -g

LIBRARY = $(BUILD)/lib$(NAME).so.4
SOURCES = $(wildcard *.c ../corosync1/*.c) ../ais/src/wire_libqb.c ../ais/src/daemon.c
FUNCTIONS = $(shell sed -n 's/^cs_error_t \([a-z0-9_]*\).*/\1/p' $(NAME).h)

all: $(LIBRARY)

include ../ipc32/libqb.mk

$(LIBRARY): $(SOURCES) $(wildcard *.h ../corosync1/* ../ais/src/*.h) Makefile
	mkdir -p $(BUILD)
	echo '$(SYMBOLS) { global: $(NAME)_*; local: *; };' > $@.map
	$(CC) -std=gnu11 -Wall -Wextra -fPIC -pthread -I../corosync1 -I../ais/src -I../ais/include $(DEFINES) $(CPPFLAGS) $(CFLAGS) \
	  -shared -Wl,-soname,$(@F),--version-script=$@.map,-z,defs -o $@ $(SOURCES) $(LDFLAGS) $(LIBQB)

# The version is the one that configure scripts expect.
install: $(LIBRARY)
	install -D -m 755 $(LIBRARY) $(DESTDIR)$(LIBDIR)/lib$(NAME).so.4
	ln -sf lib$(NAME).so.4 $(DESTDIR)$(LIBDIR)/lib$(NAME).so
	install -D -m 644 $(NAME).h $(DESTDIR)$(INCLUDEDIR)/corosync/$(NAME).h
	install -d $(DESTDIR)$(LIBDIR)/pkgconfig
	printf '%s\n' 'Name: lib$(NAME)' 'Description: the $(NAME) library of Corosync 1 on a Chorale node' 'Version: 1.4.10' \
	  'Libs: -L$(LIBDIR) -l$(NAME)' 'Cflags: -I$(INCLUDEDIR)' > $(DESTDIR)$(LIBDIR)/pkgconfig/lib$(NAME).pc
	install -D -m 644 $(NAME)_overview.3 $(DESTDIR)$(MANDIR)/man3/$(NAME)_overview.3
	for name in $(FUNCTIONS); do ln -sf $(NAME)_overview.3 $(DESTDIR)$(MANDIR)/man3/$$name.3; done

.PHONY: all install
