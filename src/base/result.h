#pragma once

#include <fmt/core.h>

#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace belfry {

/// The kind of an expected failure, by what helps. HTTP and gRPC codes are made from it in one place (api, net).
enum class Code {
    invalid,  // wrong as it is; the same again stays wrong
    not_found,
    conflict,     // it contradicts what is there
    corrupt,      // bytes from outside that are not what they claim to be
    exhausted,    // a limit of how many; somebody removes some, or raises it
    unavailable,  // somebody else does not answer, or this is closing
    timeout,
    internal,
    too_large,  // one request or record over a limit of size; its parts may fit
    try_again,  // passes by itself: a full disk, a store that is behind, memory, a busy database
    damaged,    // what was stored here has a wrong checksum; no repeating helps, and only this puts a file aside
};

[[nodiscard]] std::string_view to_string(Code code);

/// Can the very same succeed a little later, without anybody's doing?
[[nodiscard]] constexpr bool may_pass(Code code) {
    return code == Code::try_again || code == Code::unavailable || code == Code::timeout;
}

/// An expected failure. The message reads outermost first: `open segment 42: bad crc`.
struct Error {
    Code code = Code::internal;
    std::string message;

    // Not inline: every TRY would otherwise expand to several string moves, which take long to optimize.
    Error() = default;
    Error(Code kind, std::string text);
    Error(const Error& other);
    Error(Error&& other) noexcept;
    Error& operator=(const Error& other);
    Error& operator=(Error&& other) noexcept;
    ~Error();

    /// Puts a sentence in front: `open segment {}: <message>`.
    template <typename... Args>
    [[nodiscard]] Error context(fmt::format_string<Args...> format, Args&&... args) && {
        return std::move(*this).with_context(format, fmt::make_format_args(args...));
    }

  private:
    [[nodiscard, gnu::cold]] Error with_context(fmt::string_view format, fmt::format_args args) &&;
};

[[nodiscard, gnu::cold]] Error format_error(Code code, fmt::string_view format, fmt::format_args args);
template <typename... Args>
[[nodiscard]] Error make_error(Code code, fmt::format_string<Args...> format, Args&&... args) {
    return format_error(code, format, fmt::make_format_args(args...));
}

/// `make_error` from errno: the message ends with its text; what passes (no space, no memory, no descriptors) is
/// `try_again`.
[[nodiscard]] Error errno_error(std::string_view what, int err);

[[noreturn]] void invariant_failed(const char* file, int line, const char* condition, const char* why);
/// FATAL: cannot go on safely; says so and exits the process with status 2. The next start recovers.
[[noreturn]] void fatal(const Error& error);

/// A value or an Error.
template <typename T>
class [[nodiscard]] Result {
  public:
    Result(T value) : value_(std::move(value)), ok_(true) {}         // NOLINT(google-explicit-constructor)
    Result(Error&& error) : error_(std::move(error)), ok_(false) {}  // NOLINT(google-explicit-constructor)
    Result(const Error& error) : error_(error), ok_(false) {}        // NOLINT(google-explicit-constructor)
    Result(const Result& other) : ok_(other.ok_) {
        if (ok_)
            new (&value_) T(other.value_);
        else
            new (&error_) Error(other.error_);
    }
    Result(Result&& other) noexcept : ok_(other.ok_) {
        if (ok_)
            new (&value_) T(std::move(other.value_));
        else
            new (&error_) Error(std::move(other.error_));
    }
    /// By value, because `other` may be owned by the value that it replaces.
    Result& operator=(Result other) noexcept {
        this->~Result();
        return *new (this) Result(std::move(other));
    }
    ~Result() {
        if (ok_)
            value_.~T();
        else
            error_.~Error();
    }

    [[nodiscard]] bool ok() const { return ok_; }
    explicit operator bool() const { return ok(); }

    [[nodiscard]] T& value() & { return *checked(); }
    [[nodiscard]] const T& value() const& { return *const_cast<Result*>(this)->checked(); }
    [[nodiscard]] T value() && { return std::move(*checked()); }
    [[nodiscard]] T& operator*() & { return *checked(); }
    [[nodiscard]] const T& operator*() const& { return *const_cast<Result*>(this)->checked(); }
    [[nodiscard]] T operator*() && { return std::move(*checked()); }
    [[nodiscard]] T* operator->() { return checked(); }
    [[nodiscard]] const T* operator->() const { return const_cast<Result*>(this)->checked(); }

    [[nodiscard]] const Error& error() const& { return *const_cast<Result*>(this)->checked_error(); }
    [[nodiscard]] Error error() && { return std::move(*checked_error()); }
    /// For TRY, which has checked `ok`.
    [[nodiscard]] Error&& take_error() { return std::move(error_); }
    [[nodiscard]] T take_value() { return std::move(value_); }

    template <typename... Args>
    [[nodiscard]] Result context(fmt::format_string<Args...> format, Args&&... args) && {
        if (ok()) return std::move(*this);
        return std::move(*this).error().context(format, std::forward<Args>(args)...);
    }

  private:
    T* checked() {
        if (!ok()) invariant_failed(__FILE__, __LINE__, "ok()", error_.message.c_str());
        return &value_;
    }
    Error* checked_error() {
        if (ok()) invariant_failed(__FILE__, __LINE__, "!ok()", "the result holds a value");
        return &error_;
    }

    // Not std::variant: it instantiates dozens of functions for each T, a sixth of all functions in the program.
    union {
        T value_;
        Error error_;
    };
    bool ok_;
};

/// Success, or an Error.
template <>
class [[nodiscard]] Result<void> {
  public:
    Result() = default;
    Result(Error&& error) : error_(std::move(error)) {}  // NOLINT(google-explicit-constructor)
    Result(const Error& error) : error_(error) {}        // NOLINT(google-explicit-constructor)

    [[nodiscard]] bool ok() const { return !error_; }
    explicit operator bool() const { return ok(); }
    void value() const {
        if (error_) invariant_failed(__FILE__, __LINE__, "ok()", error_->message.c_str());
    }
    [[nodiscard]] const Error& error() const& { return *error_; }
    [[nodiscard]] Error error() && { return *std::move(error_); }
    /// For TRY, which has checked `ok`.
    [[nodiscard]] Error&& take_error() { return *std::move(error_); }
    void take_value() const {}

    template <typename... Args>
    [[nodiscard]] Result context(fmt::format_string<Args...> format, Args&&... args) && {
        if (ok()) return std::move(*this);
        return std::move(*this).error().context(format, std::forward<Args>(args)...);
    }

  private:
    std::optional<Error> error_;
};

using Status = Result<void>;

}  // namespace belfry

#define BELFRY_CONCAT_(a, b) a##b
#define BELFRY_CONCAT(a, b) BELFRY_CONCAT_(a, b)
#define BELFRY_TRY_(name, expr)                   \
    __extension__({                               \
        auto name = (expr);                       \
        if (!name.ok()) return name.take_error(); \
        name.take_value();                        \
    })
/// `auto page = TRY(read_page(id));` — passes an Error up.
#define TRY(expr) BELFRY_TRY_(BELFRY_CONCAT(try_, __COUNTER__), expr)

/// Our own bug, checked in every build: prints the reason and aborts.
#define INVARIANT(cond, why) \
    (static_cast<bool>(cond) ? static_cast<void>(0) : ::belfry::invariant_failed(__FILE__, __LINE__, #cond, why))
