/* Creating, deleting and expiring sections. */
#include <stdlib.h>
#include <string.h>

#include "ckpt.h"

SaAisErrorT section_id(const SaCkptSectionIdT *id, struct proto_bytes *bytes) {
    if (id == NULL || (id->idLen > 0 && id->id == NULL)) return SA_AIS_ERR_INVALID_PARAM;
    *bytes = (struct proto_bytes){id->id, id->idLen};
    return SA_AIS_OK;
}

/* Returns a generated id, which the program must free. */
static void create_arrived(void *about, const void *message) {
    const struct ckpt_section_id *reply = message;
    SaCkptSectionIdT *id = about;
    if (id->idLen > 0) return;
    id->id = bytes_copy(reply->id);
    id->idLen = id->id == NULL ? 0 : reply->id.length;
}

SaAisErrorT saCkptSectionCreate(SaCkptCheckpointHandleT checkpointHandle,
                                SaCkptSectionCreationAttributesT *sectionCreationAttributes, const void *initialData,
#ifdef SA_AIS_OPENSAF
                                SaSizeT initialDataSize)
#else
                                SaUint32T initialDataSize)
#endif
{
    struct checkpoint *checkpoint;
    struct ckpt_section_create_request request = {.data = {initialData, initialDataSize}};
    const SaSizeT size = initialDataSize;
    if (sectionCreationAttributes == NULL || (initialData == NULL && size > 0) || size > MAX_DATA)
        return SA_AIS_ERR_INVALID_PARAM;
    request.expiration = sectionCreationAttributes->expirationTime;
    SaAisErrorT error = section_id(sectionCreationAttributes->sectionId, &request.id);
    /* Only {0, NULL} asks for a generated id: any other pointer is the caller's, and must not be overwritten. */
    if (error == SA_AIS_OK && request.id.length == 0 && sectionCreationAttributes->sectionId->id != NULL)
        error = SA_AIS_ERR_INVALID_PARAM;
    if (error == SA_AIS_OK && request.expiration < 0) error = SA_AIS_ERR_INVALID_PARAM;
    if (error == SA_AIS_OK) error = checkpoint_enter(checkpointHandle, SA_CKPT_CHECKPOINT_WRITE, &checkpoint);
    if (error != SA_AIS_OK) return error;
    request.handle = checkpoint->object.number;
    return object_leave(checkpoint, long_call(checkpoint->object.session, &CKPT_SECTION_CREATE, &request,
                                              initialDataSize, create_arrived, sectionCreationAttributes->sectionId));
}

SaAisErrorT saCkptSectionDelete(SaCkptCheckpointHandleT checkpointHandle, const SaCkptSectionIdT *sectionId) {
    struct checkpoint *checkpoint;
    struct ckpt_section_request request;
    SaAisErrorT error = section_id(sectionId, &request.id);
    if (error == SA_AIS_OK) error = checkpoint_enter(checkpointHandle, SA_CKPT_CHECKPOINT_WRITE, &checkpoint);
    if (error != SA_AIS_OK) return error;
    request.handle = checkpoint->object.number;
    return checkpoint_call(checkpoint, &CKPT_SECTION_DELETE, &request);
}

SaAisErrorT saCkptSectionExpirationTimeSet(SaCkptCheckpointHandleT checkpointHandle, const SaCkptSectionIdT *sectionId,
                                           SaTimeT expirationTime) {
    struct checkpoint *checkpoint;
    struct ckpt_expiration_request request = {.expiration = expirationTime};
    SaAisErrorT error = section_id(sectionId, &request.id);
    if (error == SA_AIS_OK && expirationTime < 0) error = SA_AIS_ERR_INVALID_PARAM;
    if (error == SA_AIS_OK) error = checkpoint_enter(checkpointHandle, SA_CKPT_CHECKPOINT_WRITE, &checkpoint);
    if (error != SA_AIS_OK) return error;
    request.handle = checkpoint->object.number;
    return checkpoint_call(checkpoint, &CKPT_EXPIRATION_SET, &request);
}

#ifdef SA_AIS_OPENSAF
SaAisErrorT saCkptSectionIdFree(SaCkptCheckpointHandleT checkpointHandle, SaUint8T *id) {
    struct checkpoint *checkpoint;
    SaAisErrorT error = checkpoint_enter(checkpointHandle, 0, &checkpoint);
    if (error != SA_AIS_OK) return error;
    free(id);
    return object_leave(checkpoint, SA_AIS_OK);
}
#endif
