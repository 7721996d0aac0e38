/* Creating, deleting and expiring sections. */
#include <stdlib.h>

#include "ckpt.h"

SaAisErrorT section_id(const SaCkptSectionIdT *id, struct proto_bytes *bytes) {
    if (id == NULL || (id->idLen > 0 && id->id == NULL)) return SA_AIS_ERR_INVALID_PARAM;
    *bytes = (struct proto_bytes){id->id, id->idLen};
    return SA_AIS_OK;
}

/* Returns a generated id, which the program must free. */
static SaAisErrorT create_arrived(void *about, const void *message) {
    const struct ckpt_section_id *reply = message;
    SaCkptSectionIdT *id = about;
    if (id->idLen > 0) return SA_AIS_OK;
    id->id = bytes_copy(reply->id);
    id->idLen = id->id == NULL ? 0 : reply->id.length;
    return SA_AIS_OK;
}

SaAisErrorT saCkptSectionCreate(SaCkptCheckpointHandleT checkpointHandle,
                                SaCkptSectionCreationAttributesT *sectionCreationAttributes, const void *initialData,
#ifdef SA_AIS_OPENSAF
                                SaSizeT initialDataSize)
#else
                                SaUint32T initialDataSize)
#endif
{
    struct ckpt_section_create_request request = {.data = {initialData, initialDataSize}};
    const SaSizeT size = initialDataSize;
    if (sectionCreationAttributes == NULL || (initialData == NULL && size > 0) || size > MAX_DATA)
        return SA_AIS_ERR_INVALID_PARAM;
    request.expiration = sectionCreationAttributes->expirationTime;
    TRY(section_id(sectionCreationAttributes->sectionId, &request.id));
    /* Only {0, NULL} asks for a generated id: any other pointer is the caller's, and must not be overwritten. */
    if (request.id.length == 0 && sectionCreationAttributes->sectionId->id != NULL) return SA_AIS_ERR_INVALID_PARAM;
    if (request.expiration < 0) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    TRY(checkpoint_begin_change(checkpoint));
    request.handle = checkpoint->object.number;
    return long_call(checkpoint->object.session, &CKPT_SECTION_CREATE, &request, initialDataSize, create_arrived,
                     sectionCreationAttributes->sectionId);
}

SaAisErrorT saCkptSectionDelete(SaCkptCheckpointHandleT checkpointHandle, const SaCkptSectionIdT *sectionId) {
    struct ckpt_section_request request;
    TRY(section_id(sectionId, &request.id));
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    TRY(checkpoint_begin_overwrite(checkpoint));
    request.handle = checkpoint->object.number;
    return object_call(checkpoint, &CKPT_SECTION_DELETE, &request);
}

SaAisErrorT saCkptSectionExpirationTimeSet(SaCkptCheckpointHandleT checkpointHandle, const SaCkptSectionIdT *sectionId,
                                           SaTimeT expirationTime) {
    struct ckpt_expiration_request request = {.expiration = expirationTime};
    TRY(section_id(sectionId, &request.id));
    if (expirationTime < 0) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    TRY(checkpoint_begin_overwrite(checkpoint));
    request.handle = checkpoint->object.number;
    return object_call(checkpoint, &CKPT_EXPIRATION_SET, &request);
}

#ifdef SA_AIS_OPENSAF
SaAisErrorT saCkptSectionIdFree(SaCkptCheckpointHandleT checkpointHandle, SaUint8T *id) {
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    free(id);
    return SA_AIS_OK;
}
#endif
