/* What a program that was linked against glibc 2.36 needs to start on any glibc from 2.27 on. Linked into the portable
 * binary alone, beside the stubs that old_glibc.py makes: these give every symbol its oldest version, this file has the
 * few that were not there yet. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <threads.h>
#include <time.h>
#include <unistd.h>

extern int main(int, char**, char**);
extern void _init(void);
extern int __libc_start_main(int (*)(int, char**, char**), int, char**, void (*)(int, char**, char**), void (*)(void),
                             void (*)(void), void*);
typedef void (*Initialiser)(int, char**, char**);
extern Initialiser __init_array_start[] __attribute__((visibility("hidden")));
extern Initialiser __init_array_end[] __attribute__((visibility("hidden")));

/* Until 2.33 a program ran its own constructors; a newer glibc leaves them to a program that brings this function. */
__attribute__((used, visibility("hidden"))) void run_initialisers(int argc, char** argv, char** environment) {
    _init();
    for (Initialiser* f = __init_array_start; f != __init_array_end; f++) (*f)(argc, argv, environment);
}

__asm__(
    ".globl _start\n"
    ".type _start, @function\n"
    "_start:\n"
    "    xorl %ebp, %ebp\n"
    "    movq %rdx, %r9\n"
    "    popq %rsi\n"
    "    movq %rsp, %rdx\n"
    "    andq $-16, %rsp\n"
    "    pushq %rax\n"
    "    pushq %rsp\n"
    "    xorl %r8d, %r8d\n"
    "    leaq run_initialisers(%rip), %rcx\n"
    "    leaq main(%rip), %rdi\n"
    "    call *__libc_start_main@GOTPCREL(%rip)\n"
    "    hlt\n");

/* 2.32: libstdc++ saves atomic operations when it is 1 */
char __libc_single_threaded = 0;

/* 2.35: where the unwinder finds the tables of the object that holds an address */
struct Search {
    uintptr_t address;
    struct dl_find_object* found;
};
static int look_into(struct dl_phdr_info* object, size_t size, void* data) {
    (void)size;
    struct Search* search = data;
    const ElfW(Phdr)* tables = NULL;
    const ElfW(Phdr)* holder = NULL;
    for (int i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr)* p = &object->dlpi_phdr[i];
        const uintptr_t begin = object->dlpi_addr + p->p_vaddr;
        if (p->p_type == PT_GNU_EH_FRAME) tables = p;
        if (p->p_type == PT_LOAD && search->address >= begin && search->address - begin < p->p_memsz) holder = p;
    }
    if (!holder || !tables) return 0;
    search->found->dlfo_map_start = (void*)(object->dlpi_addr + holder->p_vaddr);
    search->found->dlfo_map_end = (void*)(object->dlpi_addr + holder->p_vaddr + holder->p_memsz);
    search->found->dlfo_eh_frame = (void*)(object->dlpi_addr + tables->p_vaddr);
    return 1;
}
int _dl_find_object(void* address, struct dl_find_object* result) {
    struct Search search = {(uintptr_t)address, result};
    memset(result, 0, sizeof *result);
    return dl_iterate_phdr(look_into, &search) == 1 ? 0 : -1;
}

/* 2.36 */
void arc4random_buf(void* out, size_t size) {
    for (size_t done = 0; done < size;) {
        const ssize_t n = getrandom((char*)out + done, size - done, 0);
        if (n > 0) done += (size_t)n;
        else if (errno != EINTR) abort();
    }
}
uint32_t arc4random(void) {
    uint32_t out;
    arc4random_buf(&out, sizeof out);
    return out;
}

/* 2.33; functions in a header before */
extern int __xstat(int version, const char* path, struct stat* out);
extern int __lxstat(int version, const char* path, struct stat* out);
extern int __fxstat(int version, int file, struct stat* out);
extern int __fxstatat(int version, int directory, const char* path, struct stat* out, int flags);
enum { STAT_VERSION = 1 };
int stat(const char* path, struct stat* out) { return __xstat(STAT_VERSION, path, out); }
int lstat(const char* path, struct stat* out) { return __lxstat(STAT_VERSION, path, out); }
int fstat(int file, struct stat* out) { return __fxstat(STAT_VERSION, file, out); }
int fstatat(int directory, const char* path, struct stat* out, int flags) {
    return __fxstatat(STAT_VERSION, directory, path, out, flags);
}
int stat64(const char* path, struct stat64* out) { return __xstat(STAT_VERSION, path, (struct stat*)out); }
int lstat64(const char* path, struct stat64* out) { return __lxstat(STAT_VERSION, path, (struct stat*)out); }
int fstat64(int file, struct stat64* out) { return __fxstat(STAT_VERSION, file, (struct stat*)out); }

/* 2.28 */
int fcntl64(int file, int command, ...) {
    va_list arguments;
    va_start(arguments, command);
    void* argument = va_arg(arguments, void*);
    va_end(arguments);
    return fcntl(file, command, argument);
}
int statx(int directory, const char* restrict path, int flags, unsigned int mask, struct statx* restrict out) {
    return (int)syscall(SYS_statx, directory, path, flags, mask, out);
}

/* 2.30: waits on the monotonic clock. An older glibc gets slices of a second on the wall clock, so that a clock that is
 * set cannot hold a thread; whoever waits looks at the time again. */
int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const struct timespec* until) {
    typedef int (*Wait)(pthread_cond_t*, pthread_mutex_t*, clockid_t, const struct timespec*);
    static Wait real;
    static int looked;
    if (!__atomic_load_n(&looked, __ATOMIC_ACQUIRE)) {
        __atomic_store_n(&real, (Wait)dlsym(RTLD_NEXT, "pthread_cond_clockwait"), __ATOMIC_RELAXED);
        __atomic_store_n(&looked, 1, __ATOMIC_RELEASE);
    }
    const Wait wait = __atomic_load_n(&real, __ATOMIC_RELAXED);
    if (wait) return wait(condition, mutex, clock, until);
    struct timespec now, wall;
    clock_gettime(clock, &now);
    clock_gettime(CLOCK_REALTIME, &wall);
    int64_t left_ns = (int64_t)(until->tv_sec - now.tv_sec) * 1000000000 + until->tv_nsec - now.tv_nsec;
    if (left_ns <= 0) return ETIMEDOUT;
    const int last = left_ns <= 1000000000;
    if (!last) left_ns = 1000000000;
    const int64_t end_ns = wall.tv_nsec + left_ns;
    wall.tv_sec += end_ns / 1000000000;
    wall.tv_nsec = end_ns % 1000000000;
    const int result = pthread_cond_timedwait(condition, mutex, &wall);
    return result == ETIMEDOUT && !last ? 0 : result;
}

/* 2.28: the threads of C11, which librdkafka uses. Their types are those of pthread. */
_Static_assert(sizeof(mtx_t) == sizeof(pthread_mutex_t) && sizeof(cnd_t) == sizeof(pthread_cond_t), "the same types");
_Static_assert(sizeof(once_flag) == sizeof(pthread_once_t) && sizeof(thrd_t) == sizeof(pthread_t), "the same types");

static int outcome(int error) {
    switch (error) {
        case 0: return thrd_success;
        case EBUSY: return thrd_busy;
        case ENOMEM: return thrd_nomem;
        case ETIMEDOUT: return thrd_timedout;
        default: return thrd_error;
    }
}

int mtx_init(mtx_t* mutex, int type) {
    pthread_mutexattr_t kind;
    pthread_mutexattr_init(&kind);
    pthread_mutexattr_settype(&kind, type & mtx_recursive ? PTHREAD_MUTEX_RECURSIVE : PTHREAD_MUTEX_NORMAL);
    const int error = pthread_mutex_init((pthread_mutex_t*)mutex, &kind);
    pthread_mutexattr_destroy(&kind);
    return outcome(error);
}
int mtx_lock(mtx_t* mutex) {
    return outcome(pthread_mutex_lock((pthread_mutex_t*)mutex));
}
int mtx_trylock(mtx_t* mutex) {
    return outcome(pthread_mutex_trylock((pthread_mutex_t*)mutex));
}
int mtx_unlock(mtx_t* mutex) {
    return outcome(pthread_mutex_unlock((pthread_mutex_t*)mutex));
}
void mtx_destroy(mtx_t* mutex) {
    pthread_mutex_destroy((pthread_mutex_t*)mutex);
}

int cnd_init(cnd_t* condition) {
    return outcome(pthread_cond_init((pthread_cond_t*)condition, NULL));
}
int cnd_signal(cnd_t* condition) {
    return outcome(pthread_cond_signal((pthread_cond_t*)condition));
}
int cnd_broadcast(cnd_t* condition) {
    return outcome(pthread_cond_broadcast((pthread_cond_t*)condition));
}
int cnd_wait(cnd_t* condition, mtx_t* mutex) {
    return outcome(pthread_cond_wait((pthread_cond_t*)condition, (pthread_mutex_t*)mutex));
}
int cnd_timedwait(cnd_t* restrict condition, mtx_t* restrict mutex, const struct timespec* restrict until) {
    return outcome(pthread_cond_timedwait((pthread_cond_t*)condition, (pthread_mutex_t*)mutex, until));
}
void cnd_destroy(cnd_t* condition) {
    pthread_cond_destroy((pthread_cond_t*)condition);
}

struct start {
    thrd_start_t run;
    void* with;
};
static void* run_thread(void* given) {
    const struct start start = *(struct start*)given;
    free(given);
    return (void*)(intptr_t)start.run(start.with);
}
int thrd_create(thrd_t* thread, thrd_start_t run, void* with) {
    struct start* start = malloc(sizeof *start);
    if (start == NULL) return thrd_nomem;
    *start = (struct start){run, with};
    const int error = pthread_create(thread, NULL, run_thread, start);
    if (error != 0) free(start);
    return error == EAGAIN ? thrd_nomem : outcome(error);
}
int thrd_join(thrd_t thread, int* result) {
    void* returned = NULL;
    const int error = pthread_join(thread, &returned);
    if (result != NULL) *result = (int)(intptr_t)returned;
    return outcome(error);
}
thrd_t thrd_current(void) {
    return pthread_self();
}
void call_once(once_flag* done, void (*what)(void)) {
    pthread_once((pthread_once_t*)done, what);
}
