#include "base/result.h"

#include "base/crash_handler.h"
#include "base/log.h"
#include "base/log_tail.h"

#include <unistd.h>

namespace belfry {

Error::Error(Code kind, std::string text) : code(kind), message(std::move(text)) {}
Error::Error(const Error& other) = default;
Error::Error(Error&& other) noexcept = default;
Error& Error::operator=(const Error& other) = default;
Error& Error::operator=(Error&& other) noexcept = default;
Error::~Error() = default;

Error Error::with_context(fmt::string_view format, fmt::format_args args) && {
    message = fmt::vformat(format, args) + ": " + message;
    return std::move(*this);
}

Error format_error(Code code, fmt::string_view format, fmt::format_args args) {
    return {code, fmt::vformat(format, args)};
}

std::string_view to_string(Code code) {
    switch (code) {
        case Code::invalid: return "invalid";
        case Code::not_found: return "not_found";
        case Code::conflict: return "conflict";
        case Code::corrupt: return "corrupt";
        case Code::exhausted: return "exhausted";
        case Code::unavailable: return "unavailable";
        case Code::timeout: return "timeout";
        case Code::internal: return "internal";
        case Code::too_large: return "too_large";
        case Code::try_again: return "try_again";
        case Code::damaged: return "damaged";
    }
    return "internal";
}

namespace {

Code code_of_errno(int err) {
    switch (err) {
        case ENOSPC:
        case EDQUOT:
        case ENOMEM:
        case EMFILE:
        case ENFILE:
        case EBUSY:
        case EAGAIN:
        case EINTR: return Code::try_again;
        case ENOENT: return Code::not_found;
        case EINVAL: return Code::invalid;
        default: return Code::internal;
    }
}

}  // namespace

Error errno_error(std::string_view what, int err) {
    char text[128];
    return make_error(code_of_errno(err), "{}: {}", what, strerror_r(err, text, sizeof text));
}

void invariant_failed(const char* file, int line, const char* condition, const char* why) {
    const std::string reason = fmt::format("BUG {}:{}: {} is false: {}", file, line, condition, why);
    set_crash_reason(reason);
    fmt::print(stderr, "{}\n", reason);
    std::fflush(stderr);
    std::abort();
}

void fatal(const Error& error) {
    log_error("fatal", error.message, {{"code", to_string(error.code)}});
    std::fflush(stderr);
    ::alarm(5);  // ends the process if the disk has stalled
    save_log_tail();
    std::_Exit(2);
}

}  // namespace belfry
