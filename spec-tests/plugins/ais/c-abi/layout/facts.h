/* Facts of the binary interface. Two numbers are for processors of 64 and of 32 bits (i386). */
#include <stddef.h>
#include <stdint.h>

#define FACT(what, is) _Static_assert(is, what)
#define EITHER(of64, of32) (sizeof(void *) == 8 ? (of64) : (of32))
#define VALUE(name, value) FACT(#name, (name) == (value))
#define TYPE(name, type) FACT(#name, __builtin_types_compatible_p(name, type))
#define SIZE(type, of64, of32) FACT("size of " #type, sizeof(type) == EITHER(of64, of32))
#define MEMBER(of, name, type, at64, at32) \
    FACT("place of " #of "." #name, offsetof(of, name) == EITHER(at64, at32)); \
    FACT("type of " #of "." #name, __builtin_types_compatible_p(__typeof__(((of *)0)->name), type))
#define CALLBACK(name, ...) TYPE(name, void (*)(__VA_ARGS__))
#define FUNCTION(name, ...) TYPE(__typeof__(name), SaAisErrorT(__VA_ARGS__))
