#include "query/vector/histogram_total.h"

namespace belfry::query {

size_t HistogramTotal::add(HistogramPtr histogram) {
    constexpr size_t PENDING_MAX = 4;
    const size_t bytes = ++count_ <= PENDING_MAX ? histogram->memory_bytes() : 0;
    pending_.push_back(std::move(histogram));
    if (count_ > PENDING_MAX) fold();
    return bytes;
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
    if (count_ == 0) {
        *this = std::move(later);
    } else if (!later.folded_) {
        for (HistogramPtr& histogram : later.pending_)
            add(std::move(histogram));
    } else {
        fold();
        if (factor_ != later.factor_) (factor_ > later.factor_ ? *this : later).scale_down();
        folded_->merge(*later.folded_);
        count_ += later.count_;
    }
}

HistogramPtr HistogramTotal::finish(bool as_mean, HistogramNotes& notes) {
    fold();
    const std::unique_ptr<HistogramBuilder> total = std::move(folded_);
    notes = total->notes().incompatible ? HistogramNotes{.incompatible = true} : total->notes();
    if (notes.incompatible) return nullptr;
    total->scale(1 / factor_ / static_cast<double>(as_mean ? count_ : 1));
    return total->build();
}

}  // namespace belfry::query
