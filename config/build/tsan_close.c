// Linked into ThreadSanitizer builds. libuv closes descriptors with syscall(), which ThreadSanitizer does not intercept,
// so it would report every reuse of a descriptor number by another thread as a data race.
#include <sys/syscall.h>
#include <unistd.h>

long __real_syscall(long number, ...);

long __wrap_syscall(long number, long a, long b, long c, long d, long e, long f) {
    return number == SYS_close ? close((int)a) : __real_syscall(number, a, b, c, d, e, f);
}
