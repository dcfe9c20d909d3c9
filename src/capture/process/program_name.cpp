#include "capture/process/program_name.h"

#include "base/number.h"
#include "capture/probe/procfs.h"
#include "capture/process/host_files.h"
#include "ingest/host/proc_file.h"

#include <algorithm>

namespace belfry::capture {
namespace {

/// Lists are separated by spaces.
struct Interpreter {
    std::string_view names;          // without a version
    std::string_view value_options;  // options whose value is the next argument, and subcommands
    std::string_view code_letters;   // short options that take the program text, or run no script
    std::string_view code_options;
};

// `python -m MODULE` and `java -jar FILE` need no rule: the first argument that is not an option is the program.
constexpr Interpreter INTERPRETERS[] = {
    {"python pypy", "-W -X --check-hash-based-pycs", "c", ""},
    {"node nodejs", "-r --require --import --loader --experimental-loader --env-file -C --conditions", "ep",
     "--eval --print"},
    {"bun deno", "run serve -c --config", "e", "eval --eval"},
    {"java", "-cp -classpath --class-path -p --module-path --add-modules --add-opens --add-exports --add-reads", "",
     ""},
    {"ruby", "-I -r -C", "e", ""},
    {"perl", "-I", "eE", ""},
    {"php", "-c -d -t", "rS", ""},
    {"dotnet", "exec", "", ""},
    {"sh bash dash zsh ash", "-o -O --rcfile --init-file", "cs", ""},
};

bool list_has(std::string_view list, std::string_view word) {
    const std::vector<std::string_view> words = split_nonempty(list, ' ');
    return std::find(words.begin(), words.end(), word) != words.end();
}

std::string_view last_path_component(std::string_view path) {
    while (path.ends_with('/'))
        path.remove_suffix(1);
    return path.substr(path.rfind('/') + 1);
}

bool takes_code(const Interpreter& interpreter, std::string_view argument) {
    constexpr size_t COMBINED_OPTIONS_BYTES_MAX = 5;  // as in `bash -euxc`; longer ones have a value, as in `-Werror`
    if (argument == "-" || list_has(interpreter.code_options, argument)) return true;
    if (!argument.starts_with('-') || argument.starts_with("--") || argument.size() > COMBINED_OPTIONS_BYTES_MAX)
        return false;
    return argument.find_first_of(interpreter.code_letters) != std::string_view::npos;
}

std::string_view first_operand(const Interpreter& interpreter, std::span<const std::string_view> arguments) {
    for (size_t index = 0; index < arguments.size(); ++index) {
        const std::string_view argument = arguments[index];
        if (takes_code(interpreter, argument)) return {};
        if (argument.starts_with('-') && list_has(interpreter.value_options, argument))
            ++index;
        else if (!argument.starts_with('-') && !argument.starts_with('@') &&
                 !list_has(interpreter.value_options, argument))
            return last_path_component(argument);
    }
    return {};
}

const Interpreter* find_interpreter(std::string_view path) {
    std::string_view name = last_path_component(path);
    name = name.substr(0, name.find_last_not_of("0123456789.") + 1);
    for (const Interpreter& interpreter : INTERPRETERS)
        if (list_has(interpreter.names, name)) return &interpreter;
    return nullptr;
}

}  // namespace

std::string_view without_arguments(std::string_view title) {
    const size_t symbol = title.find_first_of("-=:@/", title.find(' '));
    return title.substr(0, std::min(symbol == title.npos ? symbol : title.rfind(' ', symbol), title.find('=', 1)));
}

uint32_t application_pid(uint32_t pid, std::string arguments, const std::string& proc) {
    constexpr std::string_view WORKER_CODE("\0-c\0from multiprocessing.", 25);
    constexpr int DEPTH_MAX = 4;  // a fork server is a level too
    const auto path = [&](uint64_t process, std::string_view file) {
        return fmt::format("{}/{}/{}", proc, process, file);
    };
    const auto read = [&](uint64_t process, std::string_view file) {
        return ingest::host::read_small_file(path(process, file));
    };
    uint32_t out = pid;
    for (int depth = 0; arguments.find(WORKER_CODE) != arguments.npos; ++depth) {
        if (depth == DEPTH_MAX) return pid;
        const uint64_t parent = parse_uint(procfs_value(read(out, "status"), "PPid:")).value_or(0);
        const auto shares = [&](std::string_view link) {
            return inode_of_path(path(parent, link)) == inode_of_path(path(pid, link));
        };
        // The worker is an orphan, or its parent may be outside the capture scope.
        if (parent == 0 || !shares("exe") || !shares("ns/net") || read(parent, "cgroup") != read(pid, "cgroup")) break;
        out = static_cast<uint32_t>(parent);
        arguments = read(out, "cmdline");
    }
    return out;
}

bool may_run_script(std::string_view name) {
    return name.size() == PROCESS_NAME_BYTES_MAX || name.contains(' ') || name == "MainThread" ||
           find_interpreter(name) != nullptr;
}

std::string_view interpreted_program(std::span<const std::string_view> arguments, std::string_view name) {
    if (arguments.empty()) return {};
    const std::string_view title = arguments[0];
    if (const Interpreter* interpreter = find_interpreter(title))
        return first_operand(*interpreter, arguments.subspan(1));
    // Ruby keeps the process name. Node.js and setproctitle replace it with the beginning of the title. A login shell is "-bash".
    const bool has_title = find_interpreter(name) != nullptr || (may_run_script(name) && title.starts_with(name));
    const std::vector<std::string_view> words = split_nonempty(title, ' ');
    if (!has_title || words.empty() || title.starts_with('-')) return {};
    if (const Interpreter* interpreter = find_interpreter(words[0]))
        return first_operand(*interpreter, std::span(words).subspan(1));
    return last_path_component(words[0].substr(0, words[0].find_first_of(":=@")));
}

}  // namespace belfry::capture
