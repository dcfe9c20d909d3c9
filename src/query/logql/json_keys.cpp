#include "query/logql/json_keys.h"

#include "query/json_cursor.h"
#include "query/logql/label_name.h"

#include <vector>

namespace belfry::logql {
namespace {

class Walk {
  public:
    explicit Walk(const FoundKeys& found) : found_(found) {}

    /// False: the object is broken.
    bool object(query::JsonCursor& cursor, const std::string& above) {
        cursor.enter();
        for (bool first = true; cursor.next_member(first); first = false) {
            const auto key = cursor.key();
            if (!key) return false;
            keys_.push_back(query::unescape_json(*key));
            std::string label = above;
            append_member_name(label, *key);
            const auto kind = cursor.next_kind();
            const bool is_object = kind == query::JsonCursor::Kind::object;
            const bool is_read =
                is_object && keys_.size() < query::JSON_DEPTH_MAX ? object(cursor, label) : cursor.value().has_value();
            if (!is_read) return false;
            const bool has_label =
                !is_object && kind != query::JsonCursor::Kind::null && kind != query::JsonCursor::Kind::array;
            if (has_label && !label.empty()) found_(label, keys_);
            keys_.pop_back();
        }
        return cursor.error_at() == 0;
    }

  private:
    const FoundKeys& found_;
    std::vector<std::string> keys_;
};

}  // namespace

void each_json_label(std::string_view json, const FoundKeys& found) {
    query::JsonCursor cursor(json);
    if (cursor.next_kind() == query::JsonCursor::Kind::object) Walk(found).object(cursor, "");
}

}  // namespace belfry::logql
