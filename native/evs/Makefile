# Corosync 1's libevs: docs/reference/libraries/corosync1-c.md. Needs the headers of libqb and Corosync (Debian: libqb-dev, libcorosync-common-dev).
#   make                  builds it
#   make install          puts the library, its header, pkg-config file and man pages under PREFIX; then run ldconfig
NAME = evs
SYMBOLS = COROSYNC_EVS_2.0

include ../corosync1/library.mk
