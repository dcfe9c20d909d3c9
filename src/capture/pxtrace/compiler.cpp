#include "capture/pxtrace/compiler.h"

#include "capture/pxtrace/generator.h"
#include "capture/pxtrace/parser.h"

namespace belfry::pxtrace {
namespace {

constexpr std::string_view BEGIN_RULE = "BEGIN supports only assignments of literals to maps";

/// Appends the bytes that the generated code uses for the same value.
Result<ValueType> encode_literal(const Node& node, std::string& bytes) {
    if (node.kind == Node::Kind::integer) {
        bytes.append(reinterpret_cast<const char*>(&node.number), sizeof(node.number));
        return ValueType();
    }
    if (node.kind != Node::Kind::string) return error_at(node.position, BEGIN_RULE);
    if (node.text.size() >= STRING_BYTES)
        return error_at(node.position, fmt::format("the string exceeds the limit of {} bytes", STRING_BYTES - 1));
    bytes.append(node.text).append(STRING_BYTES - node.text.size(), '\0');
    return ValueType{.kind = ValueType::Kind::string};
}

/// BEGIN would run in Belfry's process, which the scope excludes, so the loader applies its assignments.
Status add_initial_entries(Program& program, const Node& body) {
    for (const Node& statement : body.children) {
        if (statement.kind != Node::Kind::assignment || statement.children[0].kind != Node::Kind::map)
            return error_at(statement.position, BEGIN_RULE);
        const Node& target = statement.children[0];
        std::string key(target.children.empty() ? 8 : 0, '\0');
        std::vector<ValueType> key_types;
        for (const Node& part : target.children)
            key_types.push_back(TRY(encode_literal(part, key)));
        std::string value;
        const ValueType value_type = TRY(encode_literal(statement.children[1], value));
        const size_t index = TRY(declare_map(program, target, key_types, &value_type));
        program.maps[index].initial_entries[key] = value;
    }
    return {};
}

/// The maps are deleted with the tracepoint, so clear() has nothing to do.
Status check_end(const Node& body) {
    for (const Node& statement : body.children)
        if (statement.kind != Node::Kind::call || statement.text != "clear")
            return error_at(statement.position, "END supports only clear()");
    return {};
}

Status add_probes(Program& program, const Probe& probe, const AttachPoint& point, const FindTracepoints& find) {
    if (point.kind == ProbeKind::begin || point.kind == ProbeKind::end) {
        if (probe.predicate) return error_at(probe.predicate->position, "BEGIN and END cannot have a predicate");
        return point.kind == ProbeKind::begin ? add_initial_entries(program, probe.body) : check_end(probe.body);
    }
    std::map<std::string, std::string> formats = {{point.name, ""}};
    if (point.kind == ProbeKind::tracepoint) formats = TRY(located(point.position, find(point)));
    for (const auto& [name, format] : formats) {
        if (program.probes.size() == PROBES_MAX)
            return error_at(point.position, fmt::format("the program exceeds the limit of {} probes", PROBES_MAX));
        program.probes.push_back({point, format});
        program.probes.back().point.name = name;
    }
    return {};
}

}  // namespace

Result<Program> compile_program(std::string_view text, KernelTypes& types, const FindTracepoints& find_tracepoints) {
    const std::vector<Probe> probes = TRY(parse_program(text));
    Program program;
    std::vector<const Probe*> sources;  // of program.probes
    for (const Probe& probe : probes) {
        for (const AttachPoint& point : probe.points)
            TRY(add_probes(program, probe, point, find_tracepoints));
        sources.resize(program.probes.size(), &probe);
    }
    // A probe may read a map that a later probe assigns. The first pass only finds the types of the maps.
    for (size_t index = 0; index < sources.size(); ++index)
        static_cast<void>(Generator(program, types, program.probes[index]).generate(*sources[index]));
    program.layout = {};
    for (size_t index = 0; index < sources.size(); ++index)
        program.probes[index].code = TRY(Generator(program, types, program.probes[index]).generate(*sources[index]));
    if (program.layout.columns.empty()) return error_at({}, "the program needs a printf(), which defines its table");
    return program;
}

}  // namespace belfry::pxtrace
