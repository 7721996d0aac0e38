/* OpenSAF's functions for writing and reading names. */
#include <string.h>

#include "arguments.h"

#ifdef SA_AIS_OPENSAF

/* An invalid length, which every function rejects. */
enum { TOO_LONG = 0xffff };

void saAisNameLend(SaConstStringT value, SaNameT *name) {
    if (name == NULL) return;
    size_t length = value == NULL ? 0 : strlen(value);
    name_copy(name, (struct proto_bytes){value, length < SA_MAX_NAME_LENGTH ? length : 0});
    if (length >= SA_MAX_NAME_LENGTH) name->length = TOO_LONG;
}

SaConstStringT saAisNameBorrow(const SaNameT *name) { return name == NULL ? NULL : (SaConstStringT)name->value; }

#endif
