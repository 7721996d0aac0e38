/* OpenSAF's programs include this file for saCkptInitialize_2 and saCkptTrack. */
#include "saCkpt.h"
