#pragma once

#include "base/result.h"
#include "query/context.h"
#include "query/pxl/environment.h"
#include "query/pxl/plan.h"

#include <map>
#include <string>
#include <vector>

namespace belfry::pxl {

/// Values as text, by parameter name. Each is converted according to the parameter's annotation.
using ScriptArguments = std::map<std::string, std::string, std::less<>>;

/// A function of the script to run. The DataFrame that it returns becomes the table `output`.
struct EntryPoint {
    std::string output;
    std::string function;
    ScriptArguments arguments;
};

struct Script {
    std::string text;
    ScriptArguments arguments;  // for the parameters that an entry point leaves open; unused ones are ignored
    std::vector<EntryPoint> entry_points;
    bool reports_mutations = false;      // the client wants the states of the tracepoints that the script changes
    std::string deployment_environment;  // if set, tables omit the rows of other environments
};

/// Counted from 1, and always within the user's script.
struct SourcePosition {
    int line = 1;
    int column = 1;
};

/// Parses, checks and optimizes a script. On an error, `error_position` says where it is.
[[nodiscard]] Result<Plan> compile(const Script& script,
                                   const Environment& environment,
                                   query::Context& context,
                                   SourcePosition& error_position);

}  // namespace belfry::pxl
