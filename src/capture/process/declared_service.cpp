#include "capture/process/declared_service.h"

#include "base/ascii.h"
#include "capture/probe/procfs.h"
#include "http/url.h"
#include "model/entity.h"

#include <map>
#include <vector>

namespace belfry::capture {

DeclaredService declared_service(std::string_view variables, std::span<const std::string_view> arguments) {
    const std::vector<std::string_view> assignments = split_nonempty(variables, '\0');
    const auto setting = [&](std::string_view variable, std::string_view property) {
        std::string_view value;
        for (const std::string_view assignment : assignments)
            if (assignment.starts_with(variable)) value = assignment.substr(variable.size());
        for (const std::string_view argument : arguments)
            if (argument.starts_with(property)) value = argument.substr(property.size());
        return trim_blanks(value);
    };
    std::map<std::string_view, std::string> attributes;
    for (const std::string_view pair :
         split_nonempty(setting("OTEL_RESOURCE_ATTRIBUTES=", "-Dotel.resource.attributes="), ',')) {
        const size_t equals = pair.find('=');
        if (equals == pair.npos) continue;
        const std::string_view value = trim_blanks(pair.substr(equals + 1));
        const Result<std::string> decoded = http::percent_decode(value, false);
        attributes[trim_blanks(pair.substr(0, equals))] = decoded.ok() ? *decoded : std::string(value);
    }
    if (const std::string_view name = setting("OTEL_SERVICE_NAME=", "-Dotel.service.name="); !name.empty())
        attributes["service.name"] = name;
    const model::EntityIdentity identity = model::identify_pairs(attributes);
    return {attributes["service.name"], std::string(identity.service_namespace()), std::string(identity.environment()),
            std::string(identity.version())};
}

}  // namespace belfry::capture
