# The SA Forum's C libraries, for programs of openais and of OpenSAF: docs/reference/ais/c-libraries.md. Needs libqb's headers (Debian: libqb-dev).
#   make             builds the libraries of both families
#   make install     puts libraries, headers and pkg-config files under PREFIX; then run ldconfig
#   FAMILY=openais, or opensaf: only that family
PREFIX ?= /usr/local
LIBDIR ?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
BUILD ?= ../build/ais
CFLAGS ?= -O2 -g

ifndef FAMILY

# The families share header and linker names, so OpenSAF's go to subdirectories.
all install:
	$(MAKE) FAMILY=openais $@
	$(MAKE) FAMILY=opensaf APART=/opensaf $@

else

# Per family: each service's soname version, the pkg-config names and versions that configure scripts expect, and the exports.
# openais programs require versioned symbols; OpenSAF programs do not.
ifeq ($(FAMILY),openais)
NUMBERS = Clm.3 Ckpt.3 Evt.3 Msg.4 Lck.3 Tmr.3 Amf.3
HEADERS = $(INCLUDEDIR)/openais
PACKAGE = libSa$$name
PACKAGE_VERSION = 1.1.4
LIBRARIES = $(OUT)/libcoroipcc.so.4
symbols = OPENAIS_$(shell echo $1 | tr a-z A-Z)_$(if $(filter Tmr,$1),A,B).01.01 { global: sa$1*; local: *; };
else
NUMBERS = Clm.0 Ckpt.1 Evt.1 Msg.1 Lck.0 Tmr.1 Amf.0
HEADERS = $(INCLUDEDIR)$(APART)
PACKAGE = opensaf-$$(echo $$name | tr A-Z a-z)
PACKAGE_VERSION = 5.21.03
symbols = { global: sa$1*; saAisName*; local: *; };
FLAGS = -DSA_AIS_OPENSAF
endif

OUT = $(BUILD)/$(FAMILY)
LINKS = $(LIBDIR)$(APART)
SERVICES = $(foreach one,$(NUMBERS),$(OUT)/libSa$(subst .,.so.,$(one)))
LIBRARIES += $(SERVICES)
include ../ipc32/libqb.mk
FLAGS += -std=gnu11 -Wall -Wextra -fPIC -pthread -Iinclude -Isrc -MMD

# A service is a file or a folder, and its messages; the other files are shared.
service = $(shell echo $(basename $(basename $1)) | tr A-Z a-z)
own = $(wildcard src/$1.c src/$1/*.c src/messages/$1.c)
common = $(filter-out $(foreach one,$(NUMBERS),src/$(call service,$(one).).c),$(wildcard src/*.c))
objects = $(patsubst src/%.c,$(OUT)/%.o,$(common) $(call own,$(call service,$1)))

ifeq ($(wildcard src/messages),)
$(error src/messages is missing: run "npm ci" in the checkout, which generates it)
endif

all: $(LIBRARIES)

# nodelete: a handle that is still open at dlclose has a thread in the library.
.SECONDEXPANSION:
$(SERVICES): $(OUT)/libSa%: $$(call objects,$$*)
	echo '$(call symbols,$(basename $(basename $*)))' > $@.map
	$(CC) -shared -Wl,-soname,$(@F),--version-script=$@.map,-z,defs,-z,nodelete -o $@ $^ $(CFLAGS) $(LDFLAGS) $(LIBQB) -pthread

$(OUT)/%.o: src/%.c Makefile
	@mkdir -p $(@D)
	$(CC) $(FLAGS) $(CPPFLAGS) $(CFLAGS) -c -o $@ $<

# openais's makefiles link this library, so its programs need it at load time, but use none of its symbols.
$(OUT)/libcoroipcc.so.4:
	@mkdir -p $(@D)
	$(CC) -shared -Wl,-soname,$(@F) -o $@ -xc /dev/null $(CFLAGS) $(LDFLAGS)

install: all
	install -d $(DESTDIR)$(LIBDIR)/pkgconfig $(DESTDIR)$(LINKS) $(DESTDIR)$(HEADERS)
	install -m 755 $(LIBRARIES) $(DESTDIR)$(LIBDIR)
	install -m 644 include/saAis.h include/saCkpt_B_02_03.h $(foreach one,$(NUMBERS),include/sa$(basename $(one)).h) $(DESTDIR)$(HEADERS)
	for one in $(NUMBERS); do \
	  name=$${one%.*}; \
	  ln -sf $(if $(APART),../)libSa$$name.so.$${one#*.} $(DESTDIR)$(LINKS)/libSa$$name.so; \
	  printf '%s\n' "Name: $(PACKAGE)" "Description: the AIS service $$name on a Chorale node" 'Version: $(PACKAGE_VERSION)' \
	    "Libs: -L$(LINKS) -lSa$$name" 'Cflags: -I$(HEADERS)' > $(DESTDIR)$(LIBDIR)/pkgconfig/$(PACKAGE).pc; \
	done
	$(if $(filter opensaf,$(FAMILY)),sed -i '/^#define SA_AIS_H/a #define SA_AIS_OPENSAF 1' $(DESTDIR)$(HEADERS)/saAis.h)

# An earlier build may depend on a header that no longer exists.
%.h: ;
-include $(wildcard $(OUT)/*.d $(OUT)/*/*.d)

endif

.PHONY: all install
