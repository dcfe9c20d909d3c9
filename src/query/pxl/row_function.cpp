#include "query/pxl/row_function.h"

namespace belfry::pxl {
namespace {

constexpr size_t RESULT_MIB_MAX = 128;

std::vector<Function> all_scalar_functions() {
    std::vector<Function> all;
    for (const auto family : {operator_functions, string_functions, regex_functions, json_functions, network_functions,
                              protocol_functions, sql_functions, metadata_functions})
        for (Function& function : family())
            all.push_back(std::move(function));
    return all;
}

}  // namespace

Status check_result_size(const table::Column& out) {
    if (out.strings.memory_bytes() <= RESULT_MIB_MAX << 20) return {};
    return make_error(Code::exhausted, "a function produced more than {} MiB of text for one batch of rows",
                      RESULT_MIB_MAX);
}

Function named(Function function, std::string_view name, std::string_view description, table::Semantic semantic) {
    function.name = name;
    function.description = description;
    function.semantic = semantic;
    return function;
}

Function with_lookup(Lookup lookup, Function function) {
    function.lookup = lookup;
    return function;
}

const Function* find_function(std::string_view name, std::span<const table::Type> parameters) {
    for (const Function& function : scalar_functions())
        if (function.name == name &&
            std::equal(parameters.begin(), parameters.end(), function.parameters.begin(), function.parameters.end()))
            return &function;
    return nullptr;
}

std::span<const Function> scalar_functions() {
    static const std::vector<Function> all = all_scalar_functions();
    return all;
}

}  // namespace belfry::pxl
