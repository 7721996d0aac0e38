/* Prints the result of saLckInitialize. */
#include <saLck.h>
#include <stdio.h>

int main(void) {
    SaLckHandleT handle;
    SaVersionT version = {'B', 1, 1};
    printf("%d\n", saLckInitialize(&handle, NULL, &version));
    return 0;
}
