#include "http/strict_parameters.h"

#include <fmt/ranges.h>

namespace belfry::http {

Status check_parameters(const Request& request, std::initializer_list<std::string_view> known) {
    std::set<std::string_view> seen;
    for (const Params* params : {&request.query, &request.form}) {
        for (const auto& [name, value] : params->items()) {
            if (std::ranges::find(known, name) == known.end())
                return make_error(Code::invalid, "unknown parameter \"{}\"; expected {}", name, fmt::join(known, ", "));
            if (value.empty()) return make_error(Code::invalid, "parameter \"{}\" is empty", name);
            if (!seen.insert(name).second && !name.ends_with("[]"))
                return make_error(Code::invalid, "parameter \"{}\" is repeated", name);
        }
    }
    return {};
}

}  // namespace belfry::http
