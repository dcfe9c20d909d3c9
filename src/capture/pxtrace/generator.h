#pragma once

#include "capture/pxtrace/compiler.h"
#include "capture/pxtrace/trace_limits.h"

#include <map>

namespace belfry::pxtrace {

[[nodiscard]] inline int stored_bytes(const ValueType& type) {
    return type.is_buffer() ? STRING_BYTES : 8;
}

/// Finds or adds the map that `node` names, and returns its index in `program.maps`. Checks the key, and the value if
/// there is one, against the map's other uses.
[[nodiscard]] Result<size_t> declare_map(Program& program,
                                         const Node& node,
                                         const std::vector<ValueType>& key,
                                         const ValueType* value);

/// Checks the types of one probe and generates its code in a single pass. An expression leaves its value in r0, or the
/// address of its value if that is not a scalar. Variables grow from the top of the stack, temporaries from its bottom.
class Generator {
  public:
    /// The references outlive the generator. It adds maps and the event layout to `program`.
    Generator(Program& program, KernelTypes& types, const CompiledProbe& site)
        : program_(program), types_(types), site_(site) {}

    [[nodiscard]] Result<std::vector<bpf_insn>> generate(const Probe& probe);

  private:
    using enum Register;
    using Typed = Result<ValueType>;

    struct Variable {
        ValueType type;
        Address address;
    };
    struct MapEntry {
        size_t index = 0;
        Address key;
    };

    // generator.cpp: statements and storage
    Status statement(const Node& node);
    Status branch(const Node& node);
    Status assign(const Node& target, const Node& source);
    Status print(const Node& node);
    Status erase(const Node& node);
    Result<MapEntry> map_entry(const Node& node, const ValueType* assigned);
    void call_map_helper(bpf_func_id helper, const MapEntry& entry);
    Typed read_map(const Node& node);
    Typed read_variable(const Node& node);
    Address temporary(int bytes);
    Address save(const ValueType& type);
    void store(Address to, const ValueType& type);

    // generator_expressions.cpp: operators
    Typed evaluate(const Node& node);
    Typed scalar(const Node& node);
    Typed storable(const Node& node);
    Typed string_literal(const Node& node, std::string text);
    Typed unary(const Node& node);
    Typed binary(const Node& node);
    Typed logical(const Node& node);
    Typed conditional(const Node& node);
    void compare(int condition);
    void divide_signed(int operation);
    void narrow(const ValueType& type);

    // generator_reads.cpp: builtins, functions and the memory of the traced code
    Typed builtin(const Node& node);
    Typed probe_argument(const Node& node);
    Typed function(const Node& node);
    Typed ip_address(const Node& node);
    Typed member(const Node& node);
    Typed tracepoint_field(const Node& node);
    Typed element(const Node& node);
    Typed dereference(const Node& node, const ValueType& type);
    Status read_string(const Node& call, Address to, int bytes);
    void read_memory(Address to, bool is_string);

    Program& program_;
    KernelTypes& types_;
    const CompiledProbe& site_;
    Assembler out_;
    std::map<std::string, Variable> variables_;
    std::vector<Assembler::Jump> exits_;
    int variable_bytes_ = 0;
    int temporary_bytes_ = 0;
    int temporary_bytes_peak_ = 0;
};

}  // namespace belfry::pxtrace
