// An LD_PRELOAD library that blocks fsync and fdatasync while the file that STALL_FILE names exists.
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int sync_later(long call, int fd) {
    const char* path = getenv("STALL_FILE");
    while (path != NULL && access(path, F_OK) == 0)
        usleep(20000);
    return (int)syscall(call, fd);
}

int fsync(int fd) {
    return sync_later(SYS_fsync, fd);
}

int fdatasync(int fd) {
    return sync_later(SYS_fdatasync, fd);
}
