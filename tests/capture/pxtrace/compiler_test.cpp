#include "capture/pxtrace/compiler.h"

#include "capture/pxtrace/attach.h"
#include "capture/pxtrace/event_table.h"
#include "capture/pxtrace/registry.h"
#include "capture/pxtrace/trace_limits.h"
#include "capture/pxtrace/user_probes.h"
#include "capture/redactor.h"
#include "support/pxl_script.h"
#include "support/recording_tracer.h"

#include <doctest/doctest.h>

namespace belfry::pxtrace {
namespace {

constexpr std::string_view OPENAT_FORMAT =
    "ID: 7\nformat:\n"
    "\tfield:int common_pid;\toffset:4;\tsize:4;\tsigned:1;\n"
    "\tfield:int dfd;\toffset:16;\tsize:8;\tsigned:0;\n"
    "\tfield:const char * filename;\toffset:24;\tsize:8;\tsigned:0;\n"
    "\tfield:char comm[16];\toffset:32;\tsize:16;\tsigned:0;\n"
    "\tfield:__data_loc char[] path;\toffset:48;\tsize:4;\tsigned:0;\n";

Result<Program> compile_text(std::string_view text) {
    KernelTypes types("");
    return compile_program(text, types, [](const AttachPoint& point) -> Result<std::map<std::string, std::string>> {
        return std::map<std::string, std::string>{{point.name, std::string(OPENAT_FORMAT)}};
    });
}

std::string error_of(std::string_view text) {
    const Result<Program> program = compile_text(text);
    return program.ok() ? "no error" : program.error().message.substr(std::string_view("bpftrace program, ").size());
}

std::string repeated(std::string_view text, size_t count) {
    std::string out;
    for (size_t index = 0; index < count; ++index)
        out += fmt::format(fmt::runtime(text), index);
    return out;
}

std::string script_error(const std::string& text, pxl::Tracer* tracer, bool exports_disabled = false) {
    pxl::Environment environment = tests::pxl_environment();
    environment.may_trace = true;
    environment.exports_disabled = exports_disabled;
    environment.tracer = tracer;
    query::Context context("default", {}, system_clock());
    pxl::SourcePosition position;
    const Result<pxl::Plan> plan = pxl::compile({.text = "import pxtrace\n" + text}, environment, context, position);
    return plan.ok() ? "" : plan.error().message;
}

}  // namespace

TEST_CASE("a bpftrace construct outside the subset is named with its line and column") {
    const std::pair<std::string_view, std::string_view> cases[] = {
        {"", "line 1, column 1: expected a probe, found the end"},
        {"u:libc:f/arg0>4/ {}", "line 1, column 1: a predicate needs a space before it"},
        {"profile:hz:99 {}", "line 1, column 1: the probe type 'profile' is not supported"},
        {"k:f {\n  while (1) {}\n}", "line 2, column 3: 'while' is not supported"},
        {"k:f { @x = count(); }", "line 1, column 12: the function count() is not supported"},
        {"k:f { system(\"id\"); }", "line 1, column 7: the function system() is not supported"},
        {"k:f { $a = kstack; }", "line 1, column 12: the builtin or constant 'kstack' is not supported"},
        {"k:f { $a = (1, 2); }", "line 1, column 14: tuples are not supported"},
        {"#define A 1", "line 1, column 1: the directive '#define' is not supported"},
        {"struct a {}", "line 1, column 1: type definitions are not supported; the kernel's types come from BTF"},
        {"k:vfs_* {}", "line 1, column 1: wildcards are supported only in the event of a tracepoint"},
        {"t:../x:y {}", "line 1, column 1: expected tracepoint:CATEGORY:EVENT"},
        {"u:/bin/sh {}", "line 1, column 1: expected uprobe:FILE:FUNCTION"},
        {"k:f { $a = $b; }", "line 1, column 12: $b is not defined"},
        {"k:f { $a = retval; }", "line 1, column 12: 'retval' is not available in a kprobe"},
        {"kr:f { $a = arg0; }", "line 1, column 13: 'arg0' is not available in a kretprobe"},
        {"k:f { $a = arg6; }", "line 1, column 12: 'arg6' is not supported; the last argument is arg5"},
        {"k:f { $a = 1; $a = comm; }", "line 1, column 15: $a is used with different types"},
        {"k:f { @m[1] = 1; @m[comm] = 1; }", "line 1, column 18: @m is used with different types"},
        {"k:f /comm/ {}", "line 1, column 6: expected an integer or a pointer"},
        {"t:a:b { $a = args->fd; }",
         "line 1, column 20: the tracepoint has no field 'fd'; its fields are: dfd, filename, comm, path"},
        {"BEGIN { printf(\"a:%d\", 1); }", "line 1, column 9: BEGIN supports only assignments of literals to maps"},
        {"k:f {}", "line 1, column 1: the program needs a printf(), which defines its table"},
        {"k:f { printf(\"a:%f\", 1); }", "line 1, column 14: the conversion '%f' is not supported"},
        {"k:f { printf(\"a:%d a:%d\", 1, 2); }", "line 1, column 14: the column 'a' occurs twice"},
        {"k:f { printf(\"a:%s\", arg0); }", "line 1, column 22: the column 'a' needs a string; use str()"},
        {"k:f { printf(\"a:%d\"); }", "line 1, column 7: the format has 1 conversions, but printf() has 0 values"},
        {"k:f { printf(\"a:%d\", 1); printf(\"b:%d\", 1); }",
         "line 1, column 26: every printf() of a program must have the same columns and types"},
    };
    for (const auto& [text, error] : cases)
        CHECK(error_of(text) == error);
}

TEST_CASE("a bpftrace program past a limit gets an error that names it") {
    const std::pair<std::string, std::string_view> cases[] = {
        {std::string(PROGRAM_BYTES_MAX + 1, ' '), "limit of 32768 bytes"},
        {"k:f { $a = " + std::string(5000, '('), "limit of 64 levels"},
        {"k:f { $a = 1" + repeated("+{}", 100), "limit of 64 levels"},
        {"k:f { " + repeated("@m{} = 1;", MAPS_MAX + 1) + "}", "limit of 16 maps"},
        {"k:f { " + repeated("$s{} = comm;", 6) + "}", "limit of 384 bytes of stack"},
        {"k:f { " + repeated("$s = \"{}\";", 300) + "}", "limit of 8192 instructions"},
        {repeated("k:f{} {{}} ", PROBES_MAX + 1), "limit of 32 probes"},
        {"k:f { printf(\"" + repeated("c{}:%d ", COLUMNS_MAX + 1) + "\"); }", "limit of 32 columns"},
    };
    for (const auto& [text, error] : cases) {
        const std::string message = error_of(text);
        CHECK_MESSAGE(message.find(error) != std::string::npos, message);
    }
}

TEST_CASE("every generated probe first calls the scope filter, and exits if it returns 0") {
    const Program program = compile_text("rt:a, t:b:c, k:d, ur:e:f /pid/ { printf(\"pid:%d\", pid); }").value();
    REQUIRE(program.probes.size() == 4);
    for (const CompiledProbe& probe : program.probes) {
        const std::vector<bpf_insn>& code = probe.code;
        CHECK(code[0].code == (BPF_ALU64 | BPF_MOV | BPF_X));
        CHECK((code[1].code == (BPF_JMP | BPF_CALL) && code[1].src_reg == BPF_PSEUDO_CALL));
        CHECK(static_cast<size_t>(2 + code[1].imm) == code.size());
        CHECK((code[2].code == (BPF_JMP | BPF_JEQ | BPF_K) && code[2].dst_reg == 0 && code[2].imm == 0));
        CHECK(static_cast<size_t>(3 + code[2].off) == code.size() - 2);
    }
}

TEST_CASE("a probe that may fire in an interrupt needs the scope host") {
    const auto is_allowed = [](ProbeKind kind, const char* name, const char* scope) {
        return check_task_context({.kind = kind, .name = name}, capture::Scope::resolve({scope}).value()).ok();
    };
    CHECK(is_allowed(ProbeKind::tracepoint, "sys_enter_openat", "netns"));
    CHECK(is_allowed(ProbeKind::kretprobe, "vfs_read", "netns"));
    CHECK(is_allowed(ProbeKind::uprobe, "main", "netns"));
    CHECK_FALSE(is_allowed(ProbeKind::raw_tracepoint, "sched_switch", "netns"));
    CHECK_FALSE(is_allowed(ProbeKind::tracepoint, "kfree_skb", "netns"));
    CHECK_FALSE(is_allowed(ProbeKind::kprobe, "tcp_retransmit_skb", "netns"));
    CHECK(is_allowed(ProbeKind::kprobe, "tcp_retransmit_skb", "host"));
}

TEST_CASE("a map has the type of its assignment, also in an earlier probe") {
    const Program program = compile_text("kr:f { printf(\"s:%s\", @m[tid]); } k:f { @m[tid] = comm; }").value();
    REQUIRE(program.maps.size() == 1);
    CHECK(program.maps[0].value.value_or(ValueType()).kind == ValueType::Kind::string);
}

TEST_CASE("the fields of a tracepoint have their declared types") {
    KernelTypes types("");
    const Member descriptor = types.tracepoint_field(OPENAT_FORMAT, "dfd").value();
    CHECK((descriptor.offset == 16 && descriptor.type.bytes == 4 && descriptor.type.is_signed));
    CHECK(types.tracepoint_field(OPENAT_FORMAT, "filename")->type.kind == ValueType::Kind::pointer);
    CHECK(types.tracepoint_field(OPENAT_FORMAT, "comm")->type.is_char_array());
    CHECK(types.tracepoint_field(OPENAT_FORMAT, "path")->is_data_loc);
}

TEST_CASE("the format of printf defines the columns, and strings are redacted") {
    const EventLayout layout = EventLayout::parse("100%% n:%-6lld, url:%s %x\n").value();
    std::string names;
    for (const table::Field& field : layout.relation())
        names += fmt::format("{}:{} ", field.name, name_of(field.type));
    CHECK(names == "time_:TIME64NS n:INT64 url:STRING Column_2:INT64 ");

    std::string record(static_cast<size_t>(layout.bytes), '\0');
    record[0] = 5;
    record[8] = 7;
    const std::string_view url = "/a?password=hunter2";
    record.replace(16, url.size(), url);
    const capture::Redactor redactor;
    std::vector<std::string> texts;
    const std::vector<table::Cell> row = layout.decode(record, 100, &redactor, texts);
    CHECK(std::get<int64_t>(row[0]) == 105);
    CHECK(std::get<int64_t>(row[1]) == 7);
    CHECK(std::get<std::string_view>(row[2]) == "/a?password=[token]");
}

TEST_CASE("the table of a tracepoint evicts its oldest rows and continues a scan at its cursor") {
    EventTable rows("t", {{"time_", table::Type::time64ns}}, 20'000);
    query::Context context("default", {}, system_clock());
    std::vector<int64_t> seen;
    const auto scan = [&](const pxl::ScanRequest& request) {
        seen.clear();
        const auto collect = [&](const table::Batch& batch) -> Result<bool> {
            seen.insert(seen.end(), batch.columns[0]->integers.begin(), batch.columns[0]->integers.end());
            return true;
        };
        return rows.scan(request, context, collect).value();
    };
    for (int64_t time = 0; time < 10'000; ++time)
        rows.append(std::vector<table::Cell>{time});
    const uint64_t cursor = scan({.columns = {0}});
    CHECK((seen.size() > 1000 && seen.size() < 3000));
    CHECK(seen.size() + rows.evicted_rows() == 10'000);
    CHECK(rows.complete_since_ns() == seen.front() - 1);
    scan({.columns = {0}, .from_ns = 9000, .to_ns = 9002});
    CHECK(seen == std::vector<int64_t>{9000, 9001});
    rows.append(std::vector<table::Cell>{int64_t{10'000}});
    scan({.columns = {0}, .cursor = cursor});
    CHECK(seen == std::vector<int64_t>{10'000});
}

TEST_CASE("the file of a uprobe is found by its path or its name") {
    const std::string_view maps =
        "00400000-00401000 r--p 00000000 fe:00 1 /usr/lib/libc.so.6\n"
        "00401000-00402000 r-xp 00001000 fe:00 2 /usr/lib/libcrypto.so.3\n"
        "00402000-00403000 r-xp 00001000 fe:00 1 /usr/lib/libc.so.6\n";
    CHECK(find_executable_mapping(maps, "libc") == "402000-403000");
    CHECK(find_executable_mapping(maps, "/usr/lib/libcrypto.so.3") == "401000-402000");
    CHECK(find_executable_mapping(maps, "/lib/libc.so.6").empty());
}

TEST_CASE("a failed tracepoint is listed until its TTL ends, and gives up its place") {
    ManualClock clock(1000);
    Registry registry(capture::Scope(), clock, /*redact=*/true);
    const std::string program = "rawtracepoint:sched_switch { printf(\"pid:%d\", pid); }";  // refused in this scope
    CHECK_FALSE(registry.upsert({"a", "t", program, 0}).ok());
    for (size_t index = 0; index <= TRACEPOINTS_MAX; ++index)
        CHECK(registry.upsert({std::to_string(index), "t", program, 5'000'000'000})->state ==
              pxl::TracepointState::failed);
    CHECK(registry.tables().empty());
    CHECK(registry.remove("1")->state == pxl::TracepointState::terminated);
    CHECK_FALSE(registry.remove("0").ok());
    clock.advance_ms(4000);
    registry.maintain();
    CHECK(registry.statuses().size() == TRACEPOINTS_MAX - 1);
    clock.advance_ms(1000);
    registry.maintain();
    CHECK(registry.statuses().empty());
}

TEST_CASE("pxtrace deploys the first TraceProgram whose selectors match") {
    tests::RecordingTracer tracer;
    const auto upsert = [&](std::string_view programs) {
        return script_error(fmt::format("from pxtrace import TraceProgram as P\n"
                                        "pxtrace.UpsertTracepoint('n', 't', {}, pxtrace.kprobe(), '10m')",
                                        programs),
                            &tracer);
    };
    CHECK(upsert("[P('a', min_kernel='5.19'), P('b', host_name='other'), P('c', max_kernel='5.18'), 'd']").empty());
    REQUIRE(tracer.specs.size() == 1);
    CHECK((tracer.specs[0].program == "c" && tracer.specs[0].ttl_ns == 600'000'000'000));
    CHECK(upsert("P('a', max_kernel='5.18.2')") == "no TraceProgram selects this node, which runs Linux 5.18.3-cloud");
    CHECK(upsert("P('a', max_kernel='new')") == "'new' is not a kernel version such as '5.19'");
}

TEST_CASE("pxtrace needs capture, side effects and a table name of its own") {
    tests::RecordingTracer tracer;
    CHECK(script_error("", nullptr) == "pxtrace needs capture; start the server with --capture");
    CHECK(script_error("", &tracer, /*exports_disabled=*/true).starts_with("pxtrace is disabled for this request"));
    CHECK(script_error("pxtrace.UpsertTracepoint('n', 'http_events', 'p', pxtrace.kprobe(), '1m')", &tracer) ==
          "'http_events' is a built-in table");
    CHECK(tracer.specs.empty());
}

}  // namespace belfry::pxtrace
