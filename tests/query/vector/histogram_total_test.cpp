#include "query/vector/histogram_total.h"

#include <doctest/doctest.h>

#include <random>

namespace belfry::query {
namespace {

HistogramPtr one_bucket_histogram(int32_t index, double count) {
    auto out = std::make_shared<model::Histogram>();
    out->count = out->sum = count;
    out->positive_spans = {{index, 1}};
    out->positive_buckets = {count};
    return out;
}

TEST_CASE("a running total of histograms equals that of their list, wherever it is split, and releases them") {
    std::mt19937 random(1);
    for (int round = 0; round < 200; ++round) {
        const bool as_mean = round % 2 == 0;
        std::vector<HistogramPtr> all(1 + random() % 20);
        const size_t split = random() % all.size();
        HistogramTotal first;
        HistogramTotal later;
        for (size_t i = 0; i < all.size(); ++i) {
            all[i] = one_bucket_histogram(static_cast<int32_t>(random() % 5), static_cast<double>(random() % 100));
            (i < split ? first : later).add(all[i]);
        }
        first.merge(std::move(later));
        CHECK(std::ranges::count_if(all, [](const HistogramPtr& one) { return one.use_count() > 1; }) <= 12);
        HistogramNotes notes;
        const HistogramPtr expected = as_mean ? mean_of_histograms(all, notes) : sum_of_histograms(all, notes);
        CHECK(equal_histograms(*first.finish(as_mean, notes), *expected));
    }
}

TEST_CASE("the sum of sparse histograms equals the sum of their dense forms") {
    constexpr int32_t BUCKETS = 40;
    std::mt19937 random(2);
    for (int round = 0; round < 200; ++round) {
        model::Histogram expected;
        expected.positive_spans = {{0, BUCKETS}};
        expected.positive_buckets.resize(BUCKETS);
        std::vector<HistogramPtr> all(1 + random() % 6);
        for (HistogramPtr& one : all) {
            model::Histogram sparse;
            const auto spacing = 1 + random() % 20;
            for (int32_t index = 0, next = 0; index < BUCKETS; ++index) {
                if (random() % spacing != 0) continue;
                sparse.positive_spans.push_back({index - next, 1});
                next = index + 1;
                sparse.positive_buckets.push_back(static_cast<double>(random() % 100));
                expected.positive_buckets[static_cast<size_t>(index)] += sparse.positive_buckets.back();
            }
            one = std::make_shared<model::Histogram>(sparse);
        }
        HistogramNotes notes;
        CHECK(equal_histograms(*sum_of_histograms(all, notes), expected));
    }
}

TEST_CASE("a running mean of histograms does not overflow") {
    HistogramTotal small;
    HistogramTotal large;
    for (int i = 0; i < 8; ++i) {
        small.add(one_bucket_histogram(0, 1));
        large.add(one_bucket_histogram(0, 1e308));
    }
    small.merge(std::move(large));
    HistogramNotes notes;
    CHECK(small.finish(true, notes)->count == doctest::Approx(5e307));
}

TEST_CASE("the mean of equal histograms is exact") {
    const std::vector<HistogramPtr> all(49, one_bucket_histogram(0, 1));
    HistogramTotal total;
    for (const HistogramPtr& one : all)
        total.add(one);
    HistogramNotes notes;
    CHECK(total.finish(true, notes)->count == 1);
    CHECK(mean_of_histograms(all, notes)->count == 1);
}

TEST_CASE("a running total of histograms reports the growth of its buckets") {
    HistogramTotal total;
    size_t bytes = 0;
    for (int32_t index = 0; index < 1'000; ++index)
        bytes += total.add(one_bucket_histogram(index, 1));
    CHECK(bytes > 1'000 * sizeof(double));
}

}  // namespace
}  // namespace belfry::query
