#include "capture/pxtrace/generator.h"

#include <algorithm>

namespace belfry::pxtrace {
namespace {

bool can_hold(const ValueType& place, const ValueType& value) {
    return place.is_scalar() ? value.is_scalar() : place.kind == value.kind;
}

Error other_type_error(const Node& node) {
    return error_at(node.position, fmt::format("{} is used with different types", node.text));
}

}  // namespace

Result<size_t> declare_map(Program& program,
                           const Node& node,
                           const std::vector<ValueType>& key,
                           const ValueType* value) {
    MapDefinition wanted{.name = node.text, .key_bytes = key.empty() ? 8 : 0};
    for (const ValueType& part : key) {
        wanted.key.push_back(part.is_scalar() ? ValueType::Kind::integer : part.kind);
        wanted.key_bytes += stored_bytes(part);
    }
    const auto found = std::ranges::find(program.maps, node.text, &MapDefinition::name);
    const auto index = static_cast<size_t>(found - program.maps.begin());
    if (index == MAPS_MAX)
        return error_at(node.position, fmt::format("the program exceeds the limit of {} maps", MAPS_MAX));
    if (index == program.maps.size()) program.maps.push_back(wanted);
    MapDefinition& map = program.maps[index];
    if (value != nullptr && !map.value) map.value = *value;
    if (map.key != wanted.key || (value != nullptr && !can_hold(*map.value, *value))) return other_type_error(node);
    return index;
}

Result<std::vector<bpf_insn>> Generator::generate(const Probe& probe) {
    if (probe.predicate) {
        (void)TRY(scalar(*probe.predicate));
        exits_.push_back(out_.jump_if(BPF_JEQ, r0, 0));
        temporary_bytes_ = 0;
    }
    TRY(statement(probe.body));
    for (const Assembler::Jump jump : exits_)
        out_.land(jump);

    Assembler whole;
    whole.move(context, r1);
    whole.call_ahead(0);
    const size_t after_call = whole.code.size();
    const Assembler::Jump out_of_scope = whole.jump_if(BPF_JEQ, r0, 0);
    whole.move(process, r0);
    whole.clear({frame, -variable_bytes_}, variable_bytes_);
    whole.code.insert(whole.code.end(), out_.code.begin(), out_.code.end());
    whole.land(out_of_scope);
    whole.move(r0, 0);
    whole.exit();
    whole.code[after_call - 1].imm = static_cast<int>(whole.code.size() - after_call);
    return std::move(whole.code);
}

Status Generator::statement(const Node& node) {
    if (node.kind == Node::Kind::block) {
        for (const Node& child : node.children)
            TRY(statement(child));
    } else if (node.kind == Node::Kind::branch) {
        TRY(branch(node));
    } else if (node.kind == Node::Kind::assignment) {
        TRY(assign(node.children[0], node.children[1]));
    } else if (node.kind == Node::Kind::exit) {
        // Always taken. After an unconditional jump, the verifier would reject the following code as unreachable.
        exits_.push_back(out_.jump_if(BPF_JGE, process, 0));
    } else if (node.text == "printf") {
        TRY(print(node));
    } else if (node.text == "delete") {
        TRY(erase(node));
    } else {
        (void)TRY(function(node));
    }
    temporary_bytes_ = 0;
    if (variable_bytes_ + temporary_bytes_peak_ > STACK_BYTES)
        return error_at(node.position,
                        fmt::format("the probe exceeds the limit of {} bytes of stack; a string takes {}", STACK_BYTES,
                                    STRING_BYTES));
    if (out_.code.size() > INSTRUCTIONS_MAX)
        return error_at(node.position, fmt::format("the probe exceeds the limit of {} instructions", INSTRUCTIONS_MAX));
    return {};
}

Status Generator::branch(const Node& node) {
    (void)TRY(scalar(node.children[0]));
    temporary_bytes_ = 0;
    Assembler::Jump skip = out_.jump_if(BPF_JEQ, r0, 0);
    TRY(statement(node.children[1]));
    if (node.children.size() > 2) {
        out_.land(std::exchange(skip, out_.jump()));
        TRY(statement(node.children[2]));
    }
    out_.land(skip);
    return {};
}

Status Generator::assign(const Node& target, const Node& source) {
    const ValueType type = TRY(storable(source));
    if (target.kind == Node::Kind::variable) {
        if (!variables_.contains(target.text)) {
            variable_bytes_ += stored_bytes(type);
            variables_[target.text] = {type, {frame, -variable_bytes_}};
        }
        const Variable& variable = variables_[target.text];
        if (!can_hold(variable.type, type)) return other_type_error(target);
        store(variable.address, type);
        return {};
    }
    const Address saved = save(type);
    const MapEntry entry = TRY(map_entry(target, &type));
    out_.move(r3, saved);
    out_.move(r4, BPF_ANY);
    call_map_helper(BPF_FUNC_map_update_elem, entry);
    const Assembler::Jump stored = out_.jump_if(BPF_JEQ, r0, 0);
    out_.increment(COUNTERS_MAP, offsetof(Drops, map_updates));
    out_.land(stored);
    return {};
}

Status Generator::print(const Node& node) {
    if (node.children.empty() || node.children[0].kind != Node::Kind::string)
        return error_at(node.position, "printf() needs a string literal as its format");
    EventLayout layout = TRY(located(node.children[0].position, EventLayout::parse(node.children[0].text)));
    if (layout.columns.size() + 1 != node.children.size())
        return error_at(node.position, fmt::format("the format has {} conversions, but printf() has {} values",
                                                   layout.columns.size(), node.children.size() - 1));
    out_.map(r1, RING_MAP);
    out_.move(r2, layout.bytes);
    out_.move(r3, 0);
    out_.call(BPF_FUNC_ringbuf_reserve);
    const Assembler::Jump full = out_.jump_if(BPF_JEQ, r0, 0);
    out_.move(event, r0);
    out_.call(BPF_FUNC_ktime_get_ns);
    out_.store({event, 0}, r0);
    for (size_t index = 0; index < layout.columns.size(); ++index) {
        EventLayout::Column& column = layout.columns[index];
        const Node& argument = node.children[index + 1];
        const bool is_text = column.kind == ValueType::Kind::string;
        temporary_bytes_ = 0;
        if (is_text && argument.kind == Node::Kind::call && argument.text == "str") {
            TRY(read_string(argument, {event, column.offset}, COLUMN_STRING_BYTES));
            continue;
        }
        const ValueType type = TRY(storable(argument));
        if (type.is_buffer() != is_text)
            return error_at(argument.position, fmt::format("the column '{}' needs {}", column.name,
                                                           is_text ? "a string; use str()" : "an integer"));
        if (is_text) column.kind = type.kind;
        store({event, column.offset}, type);
    }
    out_.move(r1, event);
    out_.move(r2, BPF_RB_NO_WAKEUP);
    out_.call(BPF_FUNC_ringbuf_submit);
    const Assembler::Jump done = out_.jump();
    out_.land(full);
    out_.increment(COUNTERS_MAP, offsetof(Drops, events));
    out_.land(done);

    if (program_.layout.columns.empty()) program_.layout = layout;
    if (program_.layout.columns == layout.columns) return {};
    return error_at(node.position, "every printf() of a program must have the same columns and types");
}

Status Generator::erase(const Node& node) {
    if (node.children.empty() || node.children[0].kind != Node::Kind::map)
        return error_at(node.position, "expected delete(@map[key]) or delete(@map, key)");
    Node target = node.children[0];
    target.children.insert(target.children.end(), node.children.begin() + 1, node.children.end());
    call_map_helper(BPF_FUNC_map_delete_elem, TRY(map_entry(target, nullptr)));
    return {};
}

Result<Generator::MapEntry> Generator::map_entry(const Node& node, const ValueType* assigned) {
    const Address key = temporary(0);
    std::vector<ValueType> parts;
    for (const Node& child : node.children) {
        const int end = temporary_bytes_;
        parts.push_back(TRY(storable(child)));
        temporary_bytes_ = end;  // the parts are adjacent; a copy to a lower address may overlap its source
        save(parts.back());
    }
    if (parts.empty()) out_.store(temporary(8), 0);
    return MapEntry{TRY(declare_map(program_, node, parts, assigned)), key};
}

void Generator::call_map_helper(bpf_func_id helper, const MapEntry& entry) {
    out_.map(r1, FIRST_USER_MAP + entry.index);
    out_.move(r2, entry.key);
    out_.call(helper);
}

/// A missing entry is 0 or the empty string.
Generator::Typed Generator::read_map(const Node& node) {
    const int before = temporary_bytes_;
    const MapEntry entry = TRY(map_entry(node, nullptr));
    const ValueType type = program_.maps[entry.index].value.value_or(ValueType());
    call_map_helper(BPF_FUNC_map_lookup_elem, entry);
    temporary_bytes_ = before;
    const Address copy = temporary(stored_bytes(type));
    out_.clear(copy, stored_bytes(type));
    const Assembler::Jump missing = out_.jump_if(BPF_JEQ, r0, 0);
    out_.copy(copy, {r0, 0}, stored_bytes(type));
    out_.land(missing);
    type.is_buffer() ? out_.move(r0, copy) : out_.load(r0, copy);
    return type;
}

Generator::Typed Generator::read_variable(const Node& node) {
    const auto found = variables_.find(node.text);
    if (found == variables_.end()) return error_at(node.position, fmt::format("{} is not defined", node.text));
    const Variable& variable = found->second;
    variable.type.is_buffer() ? out_.move(r0, variable.address) : out_.load(r0, variable.address);
    return variable.type;
}

Address Generator::temporary(int bytes) {
    const Address address{frame, temporary_bytes_ - STACK_BYTES};
    temporary_bytes_ += bytes;
    temporary_bytes_peak_ = std::max(temporary_bytes_peak_, temporary_bytes_);
    return address;
}

Address Generator::save(const ValueType& type) {
    const Address address = temporary(stored_bytes(type));
    store(address, type);
    return address;
}

void Generator::store(Address to, const ValueType& type) {
    type.is_buffer() ? out_.copy(to, {r0, 0}, STRING_BYTES) : out_.store(to, r0);
}

}  // namespace belfry::pxtrace
