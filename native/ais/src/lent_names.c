/* OpenSAF's functions for writing and reading names. */
#include <string.h>

#include "saAis.h"

#ifdef SA_AIS_OPENSAF

/* An invalid length, which every function rejects. */
enum { TOO_LONG = 0xffff };

void saAisNameLend(SaConstStringT value, SaNameT *name) {
    if (name == NULL) return;
    size_t length = value == NULL ? 0 : strlen(value);
    memset(name, 0, sizeof *name);
    if (length >= SA_MAX_NAME_LENGTH) {
        name->length = TOO_LONG;
        return;
    }
    name->length = (SaUint16T)length;
    if (length > 0) memcpy(name->value, value, length);
}

SaConstStringT saAisNameBorrow(const SaNameT *name) { return name == NULL ? NULL : (SaConstStringT)name->value; }

#endif
