#pragma once

#include "capture/pxtrace/assembler.h"
#include "capture/pxtrace/ast.h"
#include "capture/pxtrace/event_layout.h"
#include "capture/pxtrace/kernel_types.h"

#include <functional>
#include <map>
#include <string_view>

namespace belfry::pxtrace {

/// The indexes of the maps that the instructions refer to. The program's own maps follow.
constexpr size_t RING_MAP = 0;
constexpr size_t COUNTERS_MAP = 1;
constexpr size_t FIRST_USER_MAP = 2;

/// The only entry of COUNTERS_MAP.
struct Drops {
    uint64_t events = 0;       // the ring buffer was full
    uint64_t map_updates = 0;  // a map was full
};

struct MapDefinition {
    std::string name;
    std::vector<ValueType::Kind> key;
    int key_bytes = 0;
    std::optional<ValueType> value;                      // from its first assignment
    std::map<std::string, std::string> initial_entries;  // from BEGIN, as bytes
};

struct CompiledProbe {
    AttachPoint point;
    std::string format;  // of a tracepoint: the text of its `format` file
    /// Calls the scope filter before anything else. The loader appends that function; without it, the kernel rejects the code.
    std::vector<bpf_insn> code;
};

struct Program {
    std::vector<CompiledProbe> probes;
    std::vector<MapDefinition> maps;
    EventLayout layout;
};

/// The `format` files of the events that match a tracepoint, by event name.
using FindTracepoints = std::function<Result<std::map<std::string, std::string>>(const AttachPoint& point)>;

/// Translates a bpftrace program to BPF instructions. Needs no privileges.
[[nodiscard]] Result<Program> compile_program(std::string_view text,
                                              KernelTypes& types,
                                              const FindTracepoints& find_tracepoints);

}  // namespace belfry::pxtrace
