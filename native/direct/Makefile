# Short messages between nodes, for programs in C: docs/reference/libraries/direct.md. Needs a C++17 compiler and Corosync's libcpg, libcfg and libcmap.
#   make                  builds it
#   make install          installs the library and its header; then run ldconfig
PREFIX ?= /usr/local
LIBDIR ?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
BUILD ?= ../build/direct
CXXFLAGS ?= -O2 -g -flto=auto

LIBRARY = $(BUILD)/libchorale-direct.so.1
SOURCES = $(wildcard *.cc) address.cc interfaces.cc mapping.cc session_cipher.cc verbs_device.cc verbs_library.cc verbs_queues.cc
OBJECTS = $(addprefix $(BUILD)/,$(SOURCES:.cc=.o))
VPATH = $(addprefix ../src/,crypto ipc udp verbs)

# A 32-bit build exports libqb's client functions, so that Corosync's libraries call those in place of libqb's own.
IPC32_COMPILER = $(CXX) $(CXXFLAGS)
include ../ipc32/libqb.mk

$(LIBRARY): $(OBJECTS)
	$(CXX) $(CXXFLAGS) -shared -Wl,-soname,libchorale-direct.so.1 -o $@ $^ $(if $(IS_32_BIT),$(LIBQB)) $(LDFLAGS) -lcpg -lcfg -lcmap -lcorosync_common -ldl -pthread

$(BUILD)/%.o: %.cc $(wildcard *.h ../src/*.h ../src/*/*.h) Makefile
	@mkdir -p $(BUILD)
	$(CXX) -std=c++17 -Wall -Wextra -fPIC -fvisibility=hidden -D_GNU_SOURCE $(CPPFLAGS) $(CXXFLAGS) -c -o $@ $<

install: $(LIBRARY)
	install -D -m 755 $(LIBRARY) $(DESTDIR)$(LIBDIR)/libchorale-direct.so.1
	ln -sf libchorale-direct.so.1 $(DESTDIR)$(LIBDIR)/libchorale-direct.so
	install -D -m 644 chorale-direct.h $(DESTDIR)$(INCLUDEDIR)/chorale-direct.h
	mkdir -p $(DESTDIR)$(LIBDIR)/pkgconfig
	sed 's|@LIBDIR@|$(LIBDIR)|; s|@INCLUDEDIR@|$(INCLUDEDIR)|' chorale-direct.pc.in > $(DESTDIR)$(LIBDIR)/pkgconfig/chorale-direct.pc

.PHONY: install
