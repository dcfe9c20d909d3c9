#pragma once

#include "query/pxl/compiler.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace belfry::pxl {

/// An expression of a script.
struct Syntax {
    enum class Kind : uint8_t {
        none,
        boolean,    // `integer`
        integer,    // `integer`
        real,       // `real`
        string,     // `text`
        name,       // `text`
        list,       // also a tuple; the children are the items
        dict,       // the children are keys and values in turn
        attribute,  // children[0].text
        subscript,  // children[0][children[1]]
        call,       // children[0](children[1], ...)
        keyword,    // the argument text=children[0]
        operation,  // `text` names the function of the operator
    };

    Kind kind = Kind::none;
    SourcePosition position;
    std::string text;
    int64_t integer = 0;
    double real = 0;
    std::vector<Syntax> children;
    size_t height = 1;
};

struct ParameterSyntax {
    std::string name;
    SourcePosition position;
    std::optional<Syntax> annotation;
    std::optional<Syntax> default_value;
};

struct Statement {
    enum class Kind : uint8_t {
        expression,  // value
        assignment,  // target = value
        import,      // import name as alias; from name import member as alias
        function,    // def name(parameters): body
        result,      // return value
    };

    Kind kind = Kind::expression;
    SourcePosition position;
    Syntax target;
    Syntax value;
    std::string name;
    std::string member;
    std::string alias;
    std::vector<ParameterSyntax> parameters;
    std::vector<Statement> body;
};

/// A line `#px:set name=value`.
struct ScriptSetting {
    std::string name;
    std::string value;
    SourcePosition position;
};

struct ScriptSyntax {
    std::vector<Statement> statements;
    std::vector<ScriptSetting> settings;
};

}  // namespace belfry::pxl
