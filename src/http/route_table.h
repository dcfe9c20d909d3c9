#pragma once

#include "http/router.h"

#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace belfry::http {

/// One row of an API's table of routes. `Parts` is what its handlers work with: a struct of references, or a pointer to
/// the object whose methods they are.
template <typename Parts>
struct RouteRow {
    std::string_view methods;  // "GET", or several with the same handler: "GET POST"
    std::string path;          // Route::pattern
    Policy access;             // an action of actions.cpp: "dashboards.write"
    std::function<Result<Response>(const Parts&, const Request&)> handler;  // may return a plain Response, too
    RouteOptions options = {};
};

template <typename Parts>
using RouteTable = std::vector<RouteRow<Parts>>;

/// What all routes of an API have in common.
struct ApiStyle {
    std::string_view also_below = {};                   // every path is served at this prefix, too: "/prometheus"
    Response (*refuse)(const Error&) = error_response;  // an error, as the API's clients read it
    bool trailing_slash = false;                        // every path is also served with a slash at its end
    bool plain_body = false;                            // RouteOptions::plain_body for every row
};

/// Adds `route` for each of `methods` and wherever `style` wants it.
void add_row(Router& router, std::string_view methods, const Route& route, const ApiStyle& style);

/// Registers a table of routes. Each route keeps a copy of `parts`.
template <typename Parts>
void add_routes(Router& router,
                const std::type_identity_t<Parts>& parts,
                const RouteTable<Parts>& rows,
                const ApiStyle& style = {}) {
    for (const RouteRow<Parts>& row : rows) {
        const auto run = [parts, handler = row.handler, refuse = style.refuse](const Request& request) {
            Result<Response> answer = handler(parts, request);
            return answer ? *std::move(answer) : refuse(answer.error());
        };
        add_row(router, row.methods,
                {.pattern = row.path, .access = row.access, .handler = run, .options = row.options}, style);
    }
}

}  // namespace belfry::http
