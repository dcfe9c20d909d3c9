#include "ingest/csv/map.h"

namespace belfry::ingest::csv {

bool RowMapper::fill(WireBatch& batch, size_t samples_max) {
    batch.clear();
    batch.decoder = &canonical_label_decoder();
    series_.clear();
    bool more = true;
    while (more && batch.samples.size() < samples_max) {
        const Result<bool> read = reader_.next(fields_);
        if (!read.ok()) {
            bad_.add(reader_.line_number(), read.error().message, reader_.line());
        } else if (!*read) {
            more = false;
        } else if (Status status = add_row(batch); !status.ok()) {
            const bool title = !began_ && titles_.size() < TITLES_MAX && has_no_value();
            if (title) titles_.emplace_back(reader_.line());
            (title ? untitled_ : bad_)
                .add(reader_.line_number(), std::move(status).error().context("line {}", reader_.line_number()).message,
                     reader_.line());
        } else {
            began_ = true;
        }
    }
    if (!more && !began_ && untitled_.count > 0) {
        if (bad_.count == 0) bad_ = untitled_;
        untitled_ = {};
    }
    return more || !batch.samples.empty();
}

/// Neither a time nor a number where the format wants one.
bool RowMapper::has_no_value() const {
    const Format& format = options_.format;
    const auto holds = [&](size_t index, const auto& reads) { return index < fields_.size() && reads(fields_[index]); };
    if (format.time_index && holds(*format.time_index, [&](std::string_view field) {
            return decode_time(field, format.time, options_.dialect).ok();
        }))
        return false;
    return std::none_of(format.metrics.begin(), format.metrics.end(), [&](const Column& column) {
        return holds(column.index, [&](std::string_view field) {
            return read_number(field, DecimalMark::comma).ok() || read_number(field, DecimalMark::point).ok();
        });
    });
}

Status RowMapper::add_row(WireBatch& batch) {
    const Format& format = options_.format;
    if (fields_.size() < format.fields)
        return make_error(Code::invalid, "row has {} fields, but the format needs {}", fields_.size(), format.fields);
    int64_t time_ms = options_.default_time_ms;
    if (format.time_index) {
        const std::string_view field = fields_[*format.time_index];
        time_ms = TRY(decode_time(field, format.time, options_.dialect));
    }
    samples_.clear();
    for (const Column& column : format.metrics) {
        const std::string_view field = fields_[column.index];
        if (holds_nothing(field)) continue;
        samples_.emplace_back(&column.name, TRY(decode_value(field, options_.dialect)));
    }
    for (const auto& [name, value] : samples_) {
        std::vector<model::Label> labels{{model::METRIC_NAME, *name}};
        for (const Column& column : format.labels)
            labels.push_back({column.name, fields_[column.index]});
        for (const auto& [extra_name, extra_value] : options_.extra_labels)
            labels.push_back({extra_name, extra_value});
        batch.add_series(series_.emplace_back(model::Labels::from(std::move(labels)).bytes()));
        batch.add_sample(time_ms, value);
    }
    return {};
}

}  // namespace belfry::ingest::csv
