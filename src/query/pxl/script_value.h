#pragma once

#include "base/result.h"
#include "query/pxl/ast.h"
#include "query/pxl/plan.h"

#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace belfry::pxl {

// The values that a script works with while it is compiled. Their pointers are valid as long as the `Compilation`.

struct Builtin;
struct Compilation;
struct ScriptFunction;
struct ScriptList;
struct ScriptScope;

/// A constant or a column expression. Its columns are indexes in `Compilation::column_references` until `bind_term`.
struct Term {
    ExpressionPtr expression;
    size_t size = 1;  // with shared subexpressions counted each time
    size_t height = 1;
};

struct DataFrame {
    NodePtr node;
    size_t height = 1;
    bool streaming = false;
    std::string_view blocked_by;  // an operation that needs all of its input, and so prevents streaming
};

/// The result of `df.groupby`.
struct GroupedFrame {
    DataFrame frame;
    const ScriptList* keys = nullptr;
};

/// `df.ctx`
struct FrameContext {
    DataFrame frame;
};

/// A scalar or aggregate function, before an overload is chosen.
struct FunctionName {
    std::string_view name;
};

/// An annotation or a cast: `str`, `px.Pod`.
struct ScriptType {
    std::string_view name;
    std::optional<table::Type> type;  // none for `list`
    table::Semantic semantic = table::Semantic::none;
};

/// The result of a function of `px.otel`.
struct OtelObject {
    enum class Kind : uint8_t { data, endpoint, gauge, summary, span };
    Kind kind = Kind::data;
    const ScriptList* arguments = nullptr;  // one per parameter
};

using ScriptValue = std::variant<std::monostate,  // None
                                 Term,
                                 DataFrame,
                                 GroupedFrame,
                                 FrameContext,
                                 FunctionName,
                                 OtelObject,
                                 const TableFunction*,
                                 const ScriptType*,
                                 const ScriptList*,
                                 const ScriptFunction*,
                                 const Builtin*,
                                 ScriptScope*>;  // a module

/// A list, a tuple, or a dictionary with keys and values in turn.
struct ScriptList {
    std::vector<ScriptValue> items;
    bool is_dict = false;
};

/// The variables of a module or of one call.
struct ScriptScope {
    std::string_view name;
    const ScriptScope* parent = nullptr;
    bool is_library = false;  // positions in its code are not in the user's script
    /// Of a module that needs a permission: called before an attribute is read.
    Status (*check_access)(const Environment& environment) = nullptr;
    std::map<std::string_view, ScriptValue> variables;
};

struct ScriptFunction {
    const Statement* definition = nullptr;
    const ScriptScope* scope = nullptr;
    std::vector<const ScriptType*> types;  // per parameter; null accepts anything
    std::vector<std::optional<ScriptValue>> defaults;
};

struct CallArguments {
    ScriptValue self;  // of a method
    std::vector<ScriptValue> positional;
    std::vector<std::pair<std::string_view, ScriptValue>> keywords;
};

/// A function that runs in the compiler. `run` gets one positional argument per parameter, with None for omitted ones.
struct Builtin {
    std::string_view name;
    std::vector<std::string_view> parameters;
    size_t required = 0;
    Result<ScriptValue> (*run)(Compilation& compilation, const CallArguments& arguments) = nullptr;
    bool any_keywords = false;  // keyword arguments are passed on as they are
};

/// The state of one run of the compiler. One thread.
struct Compilation {
    struct ColumnReference {
        NodePtr node;
        size_t column = 0;
    };

    const Environment& environment;
    query::Context& context;
    bool has_entry_points = false;
    bool has_mutations = false;
    std::string_view deployment_environment;  // of the script
    Plan plan;
    std::vector<ColumnReference> column_references;
    // Values are owned here and not by each other, so cycles do not leak and deep nesting does not recurse when it is
    // freed.
    std::deque<ScriptList> lists;
    std::deque<ScriptScope> scopes;
    std::deque<ScriptFunction> functions;
    size_t steps = 0;
    size_t nodes = 0;
    uint64_t charged_bytes = 0;  // to `context`; the owner releases them

    /// Counts work and memory, and checks for cancellation.
    [[nodiscard]] Status charge(size_t step_count);
};

/// For error messages: "a DataFrame", "an INT64 column".
[[nodiscard]] std::string describe(const ScriptValue& value);
[[nodiscard]] Error wrong_value(std::string_view what, std::string_view expected, const ScriptValue& found);
/// "unknown column 'latncy'; did you mean 'latency'?"
[[nodiscard]] Error unknown_name(std::string_view kind, std::string_view name, std::span<const std::string_view> known);

// These fail with a message that begins with `what`. Text is valid as long as the value.
[[nodiscard]] Result<Term> as_term(const ScriptValue& value, std::string_view what);
[[nodiscard]] Result<DataFrame> as_frame(const ScriptValue& value, std::string_view what);
[[nodiscard]] Result<std::string_view> as_string(const ScriptValue& value, std::string_view what);
[[nodiscard]] Result<int64_t> as_integer(const ScriptValue& value, std::string_view what);
/// The items of a list, or else the value itself.
[[nodiscard]] std::span<const ScriptValue> items_of(const ScriptValue& value);

[[nodiscard]] bool is_none(const ScriptValue& value);
/// Null unless the value is a list or a tuple.
[[nodiscard]] const ScriptList* list_of(const ScriptValue& value);
/// Null unless the value is a constant.
[[nodiscard]] const table::Column* constant_of(const ScriptValue& value);

}  // namespace belfry::pxl
