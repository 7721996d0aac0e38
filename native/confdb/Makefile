# Corosync 1's libconfdb: docs/reference/libraries/corosync1-c.md. Needs the headers of libqb and Corosync (Debian: libqb-dev, libcorosync-common-dev).
#   make                  builds it
#   make install          puts the library, its header, pkg-config file and man pages under PREFIX; then run ldconfig
NAME = confdb
SYMBOLS = COROSYNC_CONFDB_1.0

# Standalone mode runs this package's command if "chorale" is not on the PATH, as in an init script.
NODE ?= $(or $(realpath ../../bin/node),$(shell command -v node),node)
DEFINES = -DNODE_PATH='"$(NODE)"' -DCOMMAND_PATH='"$(abspath ../../dist/core/cli/chorale.js)"'

include ../corosync1/library.mk
