#pragma once

#include "base/result.h"

#include <algorithm>
#include <functional>
#include <vector>

namespace belfry::shard {

/// Visits the items of sorted cursors in one order, until `visit` returns false. A cursor has `Result<bool> advance()`.
/// `precedes` compares the current items of two cursors, and may be null if any order will do.
template <typename Cursor>
[[nodiscard]] Status merge_cursors(std::vector<Cursor>& cursors,
                                   const std::function<bool(const Cursor&, const Cursor&)>& precedes,
                                   const std::function<Result<bool>(const Cursor&)>& visit) {
    std::vector<Cursor*> heap;
    for (Cursor& cursor : cursors) {
        if (precedes) {
            if (TRY(cursor.advance())) heap.push_back(&cursor);
            continue;
        }
        while (TRY(cursor.advance()))
            if (!TRY(visit(cursor))) return {};
    }
    const auto follows = [&](const Cursor* a, const Cursor* b) { return precedes(*b, *a); };
    std::make_heap(heap.begin(), heap.end(), follows);
    while (!heap.empty()) {
        std::pop_heap(heap.begin(), heap.end(), follows);
        if (!TRY(visit(*heap.back()))) break;
        if (TRY(heap.back()->advance()))
            std::push_heap(heap.begin(), heap.end(), follows);
        else
            heap.pop_back();
    }
    return {};
}

}  // namespace belfry::shard
