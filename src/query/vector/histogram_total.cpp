#include "query/vector/histogram_total.h"

namespace belfry::query {

size_t HistogramTotal::add(HistogramPtr histogram) {
    constexpr size_t BUILDER_SIZE_RATIO = 3;
    const size_t bytes = histogram->memory_bytes();
    ++count_;
    // The steps between two samples share a stored histogram.
    pending_bytes_ += sizeof(HistogramPtr) + bytes / static_cast<size_t>(histogram.use_count());
    pending_.push_back(std::move(histogram));
    if (folded_ || pending_bytes_ > BUILDER_SIZE_RATIO * bytes) fold();
    const size_t peak_bytes = std::max({peak_bytes_, bytes, folded_ ? folded_->memory_bytes() : pending_bytes_});
    return peak_bytes - std::exchange(peak_bytes_, peak_bytes);
}

void HistogramTotal::scale_down() {
    constexpr double FACTOR = 0x1p-64;
    if (std::exchange(factor_, FACTOR) != FACTOR && folded_) folded_->scale(FACTOR);
}

void HistogramTotal::fold() {
    constexpr double UNSCALED_MAX = 1e290;
    for (const HistogramPtr& histogram : pending_) {
        if (std::fmax(std::fabs(histogram->count), std::fabs(histogram->sum)) > UNSCALED_MAX) scale_down();
        if (folded_)
            folded_->add(*histogram, factor_);
        else
            folded_ = std::make_unique<HistogramBuilder>(*histogram, factor_);
    }
    pending_.clear();
}

void HistogramTotal::merge(HistogramTotal&& later) {
    count_ += later.count_;
    peak_bytes_ += later.peak_bytes_;
    std::ranges::move(later.pending_, std::back_inserter(pending_));
    if (!later.folded_) return;
    if (factor_ != later.factor_) (factor_ > later.factor_ ? *this : later).scale_down();
    if (folded_)
        folded_->merge(*std::exchange(later.folded_, nullptr));
    else
        folded_ = std::move(later.folded_);
}

HistogramPtr HistogramTotal::finish(bool as_mean, HistogramNotes& notes) {
    fold();
    const std::unique_ptr<HistogramBuilder> total = std::move(folded_);
    notes = total->notes().incompatible ? HistogramNotes{.incompatible = true} : total->notes();
    if (notes.incompatible) return nullptr;
    const double divisor = factor_ * static_cast<double>(as_mean ? count_ : 1);
    return divisor == 1 ? total->build() : divided_histogram(*total->build(), divisor);
}

}  // namespace belfry::query
