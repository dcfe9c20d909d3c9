#include "ingest/journald/child.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>
#include <csignal>

namespace belfry::ingest::journald {
namespace {

constexpr size_t READ_BYTES = 64 * 1024;

}  // namespace

Result<std::unique_ptr<Child>> Child::start(const std::vector<std::string>& arguments) {
    int pipe[2]{};
    if (::pipe2(pipe, O_CLOEXEC) != 0) return errno_error("create a pipe", errno);
    posix_spawn_file_actions_t files{};
    ::posix_spawn_file_actions_init(&files);
    ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    ::posix_spawn_file_actions_adddup2(&files, pipe[1], STDOUT_FILENO);
    ::posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    posix_spawnattr_t attributes{};
    ::posix_spawnattr_init(&attributes);
    // our threads block the signals that end programs
    sigset_t none{};
    ::sigemptyset(&none);
    ::posix_spawnattr_setsigmask(&attributes, &none);
    ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    std::vector<char*> raw;
    for (const std::string& argument : arguments)
        raw.push_back(const_cast<char*>(argument.c_str()));  // posix_spawn does not write to them
    raw.push_back(nullptr);
    pid_t pid = 0;
    const int rc = ::posix_spawn(&pid, arguments.front().c_str(), &files, &attributes, raw.data(), environ);
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&files);
    ::close(pipe[1]);
    if (rc == 0) {
        ::fcntl(pipe[0], F_SETFL, O_NONBLOCK);
        return std::unique_ptr<Child>(new Child(pid, pipe[0]));
    }
    ::close(pipe[0]);
    return errno_error("start " + arguments.front(), rc);
}

Child::~Child() {
    ::close(output_);
    ::kill(pid_, SIGKILL);  // it only reads
    while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
    }
}

Child::Read Child::read(std::string& out, size_t bytes_max, int wake_fd, int64_t timeout_ms) const {
    pollfd waits[] = {{output_, POLLIN, 0}, {wake_fd, POLLIN, 0}};
    if (::poll(waits, 2, static_cast<int>(timeout_ms)) <= 0 || waits[0].revents == 0) return Read::nothing;
    const size_t before = out.size();
    while (out.size() - before < bytes_max) {
        const size_t at = out.size();
        out.resize(at + READ_BYTES);
        const ssize_t count = ::read(output_, out.data() + at, READ_BYTES);
        out.resize(at + static_cast<size_t>(std::max<ssize_t>(count, 0)));
        if (count > 0) continue;
        if (count < 0 && (errno == EAGAIN || errno == EINTR)) break;
        return out.size() > before ? Read::some : Read::ended;
    }
    return out.size() > before ? Read::some : Read::nothing;
}

}  // namespace belfry::ingest::journald
