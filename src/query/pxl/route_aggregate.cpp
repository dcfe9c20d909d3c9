#include "query/pxl/route_aggregate.h"

#include "model/route.h"

namespace belfry::pxl {
namespace {

class RouteAccumulator final : public Accumulator {
  public:
    void resize(size_t group_count) override { sets_.resize(group_count); }
    void update(const table::Column& values, std::span<const uint32_t> groups) override {
        for (size_t row = 0; row < groups.size(); ++row)
            change(groups[row], &model::RouteSet::add, values.string_at(row));
    }
    void serialize(uint32_t group, std::string& out) const override { out += sets_[group].lines(); }
    Status merge(uint32_t group, std::string_view state) override {
        change(group, &model::RouteSet::add_lines, state);
        return {};
    }
    void finish(uint32_t group, table::Column& out) const override { out.strings.push_back(sets_[group].lines()); }
    [[nodiscard]] size_t memory_bytes() const override {
        return sets_.capacity() * sizeof(model::RouteSet) + set_bytes_;
    }

  private:
    void change(uint32_t group, void (model::RouteSet::*add)(std::string_view), std::string_view text) {
        set_bytes_ -= sets_[group].memory_bytes();
        (sets_[group].*add)(text);
        set_bytes_ += sets_[group].memory_bytes();
    }

    std::vector<model::RouteSet> sets_;
    size_t set_bytes_ = 0;
};

}  // namespace

AggregateFunction route_aggregate() {
    return {"_build_request_path_clusters", table::Type::string, table::Type::string,
            []() -> std::unique_ptr<Accumulator> { return std::make_unique<RouteAccumulator>(); },
            "The routes of request paths, for _predict_request_path_cluster"};
}

}  // namespace belfry::pxl
