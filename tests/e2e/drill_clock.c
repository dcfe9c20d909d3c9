// An LD_PRELOAD library that lets a drill move the clocks of several processes. drill_clock.py writes the file DRILL_CLOCK.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000LL
#define MILLISECOND 1000000LL
#define SLICE_MIN (10 * MILLISECOND)
#define REAL(name)                                                           \
    ({                                                                       \
        static void* real;                                                   \
        (__typeof__(&name))(real ? real : (real = dlsym(RTLD_NEXT, #name))); \
    })

static volatile struct {
    int64_t skipped_ns;
    int64_t rate;       // time never runs faster than this
    int64_t skew_ns[];  // of the wall clock, by DRILL_CLOCK_SLOT
} * shared;
static int slot;

__attribute__((constructor)) static void attach(void) {
    const int fd = open(getenv("DRILL_CLOCK"), O_RDONLY);
    shared = mmap(NULL, 4096, PROT_READ, MAP_SHARED, fd, 0);
    slot = atoi(getenv("DRILL_CLOCK_SLOT"));
    close(fd);
}

static int64_t to_ns(const struct timespec* t) {
    return t->tv_sec * SECOND + t->tv_nsec;
}

static struct timespec from_ns(int64_t ns) {
    return (struct timespec){ns / SECOND, ns % SECOND};
}

static int64_t real_ns(clockid_t id) {
    struct timespec t;
    REAL(clock_gettime)(id, &t);
    return to_ns(&t);
}

static int64_t now_ns(clockid_t id) {
    if (!shared || id < 0 || id == CLOCK_PROCESS_CPUTIME_ID || id == CLOCK_THREAD_CPUTIME_ID) return real_ns(id);
    return real_ns(id) + shared->skipped_ns +
           (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE ? shared->skew_ns[slot] : 0);
}

// The real time to wait before the deadline can have been reached.
static int64_t slice_ns(clockid_t id, int64_t deadline_ns) {
    const int64_t left = deadline_ns - now_ns(id);
    if (left < SLICE_MIN) return left < 0 ? 0 : left;
    return left / shared->rate > SLICE_MIN ? left / shared->rate : SLICE_MIN;
}

int clock_gettime(clockid_t id, struct timespec* out) {
    *out = from_ns(now_ns(id));
    return 0;
}

int gettimeofday(struct timeval* out, void* zone) {
    const int64_t ns = now_ns(CLOCK_REALTIME);
    *out = (struct timeval){ns / SECOND, ns % SECOND / 1000};
    return 0;
}

time_t time(time_t* out) {
    const time_t now = now_ns(CLOCK_REALTIME) / SECOND;
    return out ? *out = now : now;
}

// An early return is a spurious wake-up. Waiting again here could lose a signal.
int pthread_cond_clockwait(pthread_cond_t* condition,
                           pthread_mutex_t* mutex,
                           clockid_t id,
                           const struct timespec* end) {
    const struct timespec until = from_ns(real_ns(id) + slice_ns(id, to_ns(end)));
    REAL(pthread_cond_clockwait)(condition, mutex, id, &until);
    return now_ns(id) >= to_ns(end) ? ETIMEDOUT : 0;
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const struct timespec* end) {
    return pthread_cond_clockwait(condition, mutex, end->tv_sec > SECOND ? CLOCK_REALTIME : CLOCK_MONOTONIC, end);
}

// For relative one-shot timers. Their owner reads the clock after an early expiry, and sets them again.
int timerfd_settime(int fd, int flags, const struct itimerspec* timer, struct itimerspec* previous) {
    struct itimerspec sliced = *timer;
    const int64_t delay = to_ns(&timer->it_value);
    if (flags == 0 && delay > SLICE_MIN)
        sliced.it_value = from_ns(slice_ns(CLOCK_MONOTONIC, now_ns(CLOCK_MONOTONIC) + delay) + 1);
    return REAL(timerfd_settime)(fd, flags, &sliced, previous);
}

int nanosleep(const struct timespec* duration, struct timespec* left) {
    for (const int64_t end = now_ns(CLOCK_MONOTONIC) + to_ns(duration); now_ns(CLOCK_MONOTONIC) < end;) {
        const struct timespec slice = from_ns(slice_ns(CLOCK_MONOTONIC, end));
        REAL(nanosleep)(&slice, NULL);
    }
    return 0;
}

int usleep(useconds_t microseconds) {
    const struct timespec duration = from_ns(microseconds * 1000LL);
    return nanosleep(&duration, NULL);
}

// Repeats a call, which waits for `ms`, until it has a result or `timeout_ms` is over.
#define RETURN_SLICED(call)                                                                                  \
    for (const int64_t end = now_ns(CLOCK_MONOTONIC) + timeout_ms * MILLISECOND;;) {                         \
        const int ms =                                                                                       \
            timeout_ms <= 0 ? timeout_ms : (slice_ns(CLOCK_MONOTONIC, end) + MILLISECOND - 1) / MILLISECOND; \
        const int result = call;                                                                             \
        if (result != 0 || now_ns(CLOCK_MONOTONIC) >= end) return result;                                    \
    }

int poll(struct pollfd* fds, nfds_t count, int timeout_ms) {
    RETURN_SLICED(REAL(poll)(fds, count, ms));
}

int epoll_wait(int fd, struct epoll_event* events, int count, int timeout_ms) {
    RETURN_SLICED(REAL(epoll_wait)(fd, events, count, ms));
}

int epoll_pwait(int fd, struct epoll_event* events, int count, int timeout_ms, const sigset_t* mask) {
    RETURN_SLICED(REAL(epoll_pwait)(fd, events, count, ms, mask));
}
