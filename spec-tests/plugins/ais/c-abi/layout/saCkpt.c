#include "facts.h"
#include "saCkpt.h"

VALUE(SA_CKPT_WR_ALL_REPLICAS, 0x01);
VALUE(SA_CKPT_WR_ACTIVE_REPLICA, 0x2);
VALUE(SA_CKPT_WR_ACTIVE_REPLICA_WEAK, 0x4);
VALUE(SA_CKPT_CHECKPOINT_COLLOCATED, 0x8);
VALUE(SA_CKPT_CHECKPOINT_READ, 0x1);
VALUE(SA_CKPT_CHECKPOINT_WRITE, 0x2);
VALUE(SA_CKPT_CHECKPOINT_CREATE, 0x4);
const SaCkptSectionIdT default_id = SA_CKPT_DEFAULT_SECTION_ID;
const SaCkptSectionIdT generated_id = SA_CKPT_GENERATED_SECTION_ID;

TYPE(SaCkptHandleT, SaUint64T);
TYPE(SaCkptCheckpointHandleT, SaUint64T);
TYPE(SaCkptSectionIterationHandleT, SaUint64T);
TYPE(SaCkptCheckpointCreationFlagsT, SaUint32T);
TYPE(SaCkptCheckpointOpenFlagsT, SaUint32T);
TYPE(SaOffsetT, SaUint64T);

SIZE(SaCkptSectionStateT, 4, 4);
VALUE(SA_CKPT_SECTION_VALID, 1);
VALUE(SA_CKPT_SECTION_CORRUPTED, 2);
SIZE(SaCkptSectionsChosenT, 4, 4);
VALUE(SA_CKPT_SECTIONS_FOREVER, 1);
VALUE(SA_CKPT_SECTIONS_LEQ_EXPIRATION_TIME, 2);
VALUE(SA_CKPT_SECTIONS_GEQ_EXPIRATION_TIME, 3);
VALUE(SA_CKPT_SECTIONS_CORRUPTED, 4);
VALUE(SA_CKPT_SECTIONS_ANY, 5);

SIZE(SaCkptCheckpointCreationAttributesT, 48, 40);
MEMBER(SaCkptCheckpointCreationAttributesT, creationFlags, SaCkptCheckpointCreationFlagsT, 0, 0);
MEMBER(SaCkptCheckpointCreationAttributesT, checkpointSize, SaSizeT, 8, 4);
MEMBER(SaCkptCheckpointCreationAttributesT, retentionDuration, SaTimeT, 16, 12);
MEMBER(SaCkptCheckpointCreationAttributesT, maxSections, SaUint32T, 24, 20);
MEMBER(SaCkptCheckpointCreationAttributesT, maxSectionSize, SaSizeT, 32, 24);
MEMBER(SaCkptCheckpointCreationAttributesT, maxSectionIdSize, SaSizeT, 40, 32);
SIZE(SaCkptSectionIdT, 16, 8);
MEMBER(SaCkptSectionIdT, idLen, SaUint16T, 0, 0);
MEMBER(SaCkptSectionIdT, id, SaUint8T *, 8, 4);
SIZE(SaCkptSectionCreationAttributesT, 16, 12);
MEMBER(SaCkptSectionCreationAttributesT, sectionId, SaCkptSectionIdT *, 0, 0);
MEMBER(SaCkptSectionCreationAttributesT, expirationTime, SaTimeT, 8, 4);
SIZE(SaCkptSectionDescriptorT, 48, 36);
MEMBER(SaCkptSectionDescriptorT, sectionId, SaCkptSectionIdT, 0, 0);
MEMBER(SaCkptSectionDescriptorT, expirationTime, SaTimeT, 16, 8);
MEMBER(SaCkptSectionDescriptorT, sectionSize, SaSizeT, 24, 16);
MEMBER(SaCkptSectionDescriptorT, sectionState, SaCkptSectionStateT, 32, 24);
MEMBER(SaCkptSectionDescriptorT, lastUpdate, SaTimeT, 40, 28);
SIZE(SaCkptIOVectorElementT, 48, 36);
MEMBER(SaCkptIOVectorElementT, sectionId, SaCkptSectionIdT, 0, 0);
MEMBER(SaCkptIOVectorElementT, dataBuffer, void *, 16, 8);
MEMBER(SaCkptIOVectorElementT, dataSize, SaSizeT, 24, 12);
MEMBER(SaCkptIOVectorElementT, dataOffset, SaOffsetT, 32, 20);
MEMBER(SaCkptIOVectorElementT, readSize, SaSizeT, 40, 28);
MEMBER(SaCkptCheckpointDescriptorT, checkpointCreationAttributes, SaCkptCheckpointCreationAttributesT, 0, 0);
MEMBER(SaCkptCheckpointDescriptorT, numberOfSections, SaUint32T, 48, 40);

CALLBACK(SaCkptCheckpointOpenCallbackT, SaInvocationT, SaCkptCheckpointHandleT, SaAisErrorT);
CALLBACK(SaCkptCheckpointSynchronizeCallbackT, SaInvocationT, SaAisErrorT);

SIZE(SaCkptCallbacksT, 16, 8);
MEMBER(SaCkptCallbacksT, saCkptCheckpointOpenCallback, SaCkptCheckpointOpenCallbackT, 0, 0);
MEMBER(SaCkptCallbacksT, saCkptCheckpointSynchronizeCallback, SaCkptCheckpointSynchronizeCallbackT, 8, 4);

FUNCTION(saCkptInitialize, SaCkptHandleT *, const SaCkptCallbacksT *, SaVersionT *);
FUNCTION(saCkptSelectionObjectGet, SaCkptHandleT, SaSelectionObjectT *);
FUNCTION(saCkptDispatch, SaCkptHandleT, SaDispatchFlagsT);
FUNCTION(saCkptFinalize, SaCkptHandleT);
FUNCTION(saCkptCheckpointOpen, SaCkptHandleT, const SaNameT *, const SaCkptCheckpointCreationAttributesT *,
    SaCkptCheckpointOpenFlagsT, SaTimeT, SaCkptCheckpointHandleT *);
FUNCTION(saCkptCheckpointOpenAsync, SaCkptHandleT, SaInvocationT, const SaNameT *,
    const SaCkptCheckpointCreationAttributesT *, SaCkptCheckpointOpenFlagsT);
FUNCTION(saCkptCheckpointClose, SaCkptCheckpointHandleT);
FUNCTION(saCkptCheckpointUnlink, SaCkptHandleT, const SaNameT *);
FUNCTION(saCkptCheckpointRetentionDurationSet, SaCkptCheckpointHandleT, SaTimeT);
FUNCTION(saCkptActiveReplicaSet, SaCkptCheckpointHandleT);
FUNCTION(saCkptCheckpointStatusGet, SaCkptCheckpointHandleT, SaCkptCheckpointDescriptorT *);
FUNCTION(saCkptSectionDelete, SaCkptCheckpointHandleT, const SaCkptSectionIdT *);
FUNCTION(saCkptSectionExpirationTimeSet, SaCkptCheckpointHandleT, const SaCkptSectionIdT *, SaTimeT);
FUNCTION(saCkptSectionIterationInitialize, SaCkptCheckpointHandleT, SaCkptSectionsChosenT, SaTimeT,
    SaCkptSectionIterationHandleT *);
FUNCTION(saCkptSectionIterationNext, SaCkptSectionIterationHandleT, SaCkptSectionDescriptorT *);
FUNCTION(saCkptSectionIterationFinalize, SaCkptSectionIterationHandleT);
FUNCTION(saCkptCheckpointWrite, SaCkptCheckpointHandleT, const SaCkptIOVectorElementT *, SaUint32T, SaUint32T *);
FUNCTION(saCkptSectionOverwrite, SaCkptCheckpointHandleT, const SaCkptSectionIdT *, const void *, SaSizeT);
FUNCTION(saCkptCheckpointRead, SaCkptCheckpointHandleT, SaCkptIOVectorElementT *, SaUint32T, SaUint32T *);
FUNCTION(saCkptCheckpointSynchronize, SaCkptCheckpointHandleT, SaTimeT);
FUNCTION(saCkptCheckpointSynchronizeAsync, SaCkptCheckpointHandleT, SaInvocationT);

#ifdef SA_AIS_OPENSAF
SIZE(SaCkptCheckpointDescriptorT, 64, 52);
MEMBER(SaCkptCheckpointDescriptorT, memoryUsed, SaSizeT, 56, 44);
FUNCTION(saCkptSectionCreate, SaCkptCheckpointHandleT, SaCkptSectionCreationAttributesT *, const void *, SaSizeT);
#else
SIZE(SaCkptCheckpointDescriptorT, 56, 48);
MEMBER(SaCkptCheckpointDescriptorT, memoryUsed, SaUint32T, 52, 44);
FUNCTION(saCkptSectionCreate, SaCkptCheckpointHandleT, SaCkptSectionCreationAttributesT *, const void *, SaUint32T);
#endif
