# Sets LIBQB, which a library links to reach the daemon: libqb, or in a 32-bit build the sources of this folder.
IPC32 := $(dir $(lastword $(MAKEFILE_LIST)))
IPC32_COMPILER ?= $(CC) $(CFLAGS)

ifeq ($(shell echo __SIZEOF_POINTER__ | $(IPC32_COMPILER) -E -P -xc -),4)
IS_32_BIT = yes
# Without these, stat fails for a large inode number, and a long timeout overflows.
WIDE_TYPES = -D_FILE_OFFSET_BITS=64 -D_TIME_BITS=64
override CPPFLAGS += $(WIDE_TYPES)
LIBQB = -fPIC $(WIDE_TYPES) -xc $(IPC32)client.c -xc $(IPC32)ring.c -xnone
else
LIBQB := $(or $(LIBQB),$(shell pkg-config --libs libqb 2>/dev/null),-lqb)
endif
