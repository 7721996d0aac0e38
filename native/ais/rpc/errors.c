#include <stdarg.h>
#include <stdio.h>

#include "client.h"

static _Thread_local char last_text[1024];

const char *chorale_error_name(int error) {
#define NAME_CASE(name, number) \
    case number: \
        return #name;
    switch (error == SA_AIS_OK ? CHORALE_OK : error) {
        CHORALE_ERRORS(NAME_CASE)
    default:
        return "an unknown error";
    }
}

const char *chorale_error_text(void) { return last_text; }

int failure(int error, const char *format, ...) {
    char text[sizeof last_text];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    strcpy(last_text, text);
    return error;
}
