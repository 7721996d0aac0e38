/*
 * Types common to all AIS services. SA_AIS_OPENSAF selects OpenSAF's types where they differ from openais's:
 * docs/reference/ais/c-libraries.md.
 */
#ifndef SA_AIS_H
#define SA_AIS_H

#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Nanoseconds. */
#ifdef SA_AIS_OPENSAF
#define SA_AIS_TIME(nanoseconds) nanoseconds##LL
#else
#define SA_AIS_TIME(nanoseconds) nanoseconds##ULL
#endif

#define SA_TIME_BEGIN SA_AIS_TIME(0)
#define SA_TIME_UNKNOWN 0x8000000000000000ULL
#define SA_TIME_ONE_MICROSECOND SA_AIS_TIME(1000)
#define SA_TIME_ONE_MILLISECOND SA_AIS_TIME(1000000)
#define SA_TIME_ONE_SECOND SA_AIS_TIME(1000000000)
#define SA_TIME_ONE_MINUTE SA_AIS_TIME(60000000000)
#define SA_TIME_ONE_HOUR SA_AIS_TIME(3600000000000)
#define SA_TIME_ONE_DAY SA_AIS_TIME(86400000000000)
#define SA_TIME_END ((SaTimeT)0x7FFFFFFFFFFFFFFFLL)
#define SA_TIME_MAX SA_TIME_END
#define SA_MAX_NAME_LENGTH 256
#define SA_TRACK_CURRENT 0x01
#define SA_TRACK_CHANGES 0x02
#define SA_TRACK_CHANGES_ONLY 0x04
/* Flags of later versions, which these services reject. */
#define SA_TRACK_LOCAL 0x08
#define SA_TRACK_START_STEP 0x10
#define SA_TRACK_VALIDATE_STEP 0x20
#define SA_HANDLE_INVALID 0x0ULL

#ifdef SA_AIS_OPENSAF
typedef char SaInt8T;
typedef long long SaInt64T;
typedef unsigned long long SaUint64T;
#else
typedef int8_t SaInt8T;
typedef int64_t SaInt64T;
typedef uint64_t SaUint64T;
#endif
typedef int16_t SaInt16T;
typedef int32_t SaInt32T;
typedef uint8_t SaUint8T;
typedef uint16_t SaUint16T;
typedef uint32_t SaUint32T;
typedef float SaFloatT;
typedef double SaDoubleT;
typedef char *SaStringT;
typedef SaInt64T SaTimeT;
typedef SaUint64T SaNtfIdentifierT;
typedef SaUint64T SaSelectionObjectT;
typedef SaUint64T SaInvocationT;
typedef SaUint64T SaSizeT;
typedef SaUint64T SaOffsetT;

typedef enum {
    SA_FALSE = 0,
    SA_TRUE = 1
} SaBoolT;

typedef enum {
    SA_DISPATCH_ONE = 1,
    SA_DISPATCH_ALL = 2,
    SA_DISPATCH_BLOCKING = 3
} SaDispatchFlagsT;

typedef enum {
    SA_AIS_OK = 1,
    SA_AIS_ERR_LIBRARY = 2,
    SA_AIS_ERR_VERSION = 3,
    SA_AIS_ERR_INIT = 4,
    SA_AIS_ERR_TIMEOUT = 5,
    SA_AIS_ERR_TRY_AGAIN = 6,
    SA_AIS_ERR_INVALID_PARAM = 7,
    SA_AIS_ERR_NO_MEMORY = 8,
    SA_AIS_ERR_BAD_HANDLE = 9,
    SA_AIS_ERR_BUSY = 10,
    SA_AIS_ERR_ACCESS = 11,
    SA_AIS_ERR_NOT_EXIST = 12,
    SA_AIS_ERR_NAME_TOO_LONG = 13,
    SA_AIS_ERR_EXIST = 14,
    SA_AIS_ERR_NO_SPACE = 15,
    SA_AIS_ERR_INTERRUPT = 16,
    SA_AIS_ERR_NAME_NOT_FOUND = 17,
    SA_AIS_ERR_NO_RESOURCES = 18,
    SA_AIS_ERR_NOT_SUPPORTED = 19,
    SA_AIS_ERR_BAD_OPERATION = 20,
    SA_AIS_ERR_FAILED_OPERATION = 21,
    SA_AIS_ERR_MESSAGE_ERROR = 22,
    SA_AIS_ERR_QUEUE_FULL = 23,
    SA_AIS_ERR_QUEUE_NOT_AVAILABLE = 24,
    SA_AIS_ERR_BAD_FLAGS = 25,
    SA_AIS_ERR_TOO_BIG = 26,
    SA_AIS_ERR_NO_SECTIONS = 27,
#ifdef SA_AIS_OPENSAF
    SA_AIS_ERR_NO_OP = 28,
    SA_AIS_ERR_REPAIR_PENDING = 29,
    SA_AIS_ERR_NO_BINDINGS = 30,
    SA_AIS_ERR_UNAVAILABLE = 31,
    SA_AIS_ERR_CAMPAIGN_ERROR_DETECTED = 32,
    SA_AIS_ERR_CAMPAIGN_PROC_FAILED = 33,
    SA_AIS_ERR_CAMPAIGN_CANCELED = 34,
    SA_AIS_ERR_CAMPAIGN_FAILED = 35,
    SA_AIS_ERR_CAMPAIGN_SUSPENDED = 36,
    SA_AIS_ERR_CAMPAIGN_SUSPENDING = 37,
    SA_AIS_ERR_ACCESS_DENIED = 38,
    SA_AIS_ERR_NOT_READY = 39,
    SA_AIS_ERR_DEPLOYMENT = 40
#else
    SA_AIS_ERR_SECURITY = 100
#endif
} SaAisErrorT;

typedef struct {
    SaUint16T length;
    SaUint8T value[SA_MAX_NAME_LENGTH];
} SaNameT;

typedef struct {
#ifdef SA_AIS_OPENSAF
    unsigned char releaseCode;
#else
    char releaseCode;
#endif
    unsigned char majorVersion;
    unsigned char minorVersion;
} SaVersionT;

typedef union {
    SaInt64T int64Value;
    SaUint64T uint64Value;
    SaTimeT timeValue;
    SaFloatT floatValue;
    SaDoubleT doubleValue;
} SaLimitValueT;

#ifdef SA_AIS_OPENSAF
typedef const char *SaConstStringT;

typedef struct {
    SaSizeT bufferSize;
    SaUint8T *bufferAddr;
} SaAnyT;

/* Convert between strings and names. A string longer than 255 bytes gives a name that every call rejects. */
void saAisNameLend(SaConstStringT value, SaNameT *name);
SaConstStringT saAisNameBorrow(const SaNameT *name);
#endif

#ifdef __cplusplus
}
#endif

#endif
