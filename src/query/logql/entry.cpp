#include "query/logql/entry.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "query/logql/names.h"

namespace belfry::logql {

void Entry::begin(const query::LogLine& line) {
    time_ns_ = line.time_ns;
    text_ = line.text;
    stream_ = line.stream;
    count_ = 0;
    if (!index_.empty()) index_.clear();
    erased_.clear();
    error_.clear();
    error_details_.clear();
    for (const model::Label& label : line.metadata) {
        if (stream_.get(label.name).empty())
            add(label.name, label.value, From::metadata);
        else
            add(std::string(label.name).append(EXTRACTED), label.value, From::metadata);
    }
}

void Entry::set_text(std::string text) {
    own_text_ = std::move(text);
    text_ = own_text_;
}

size_t Entry::index_of(std::string_view name) const {
    if (!index_.empty()) {
        const auto found = index_.find(name);
        return found == index_.end() ? count_ : found->second;
    }
    size_t i = 0;
    while (i < count_ && fields_[i].name != name)
        ++i;
    return i;
}

const Entry::Field* Entry::field(std::string_view name) const {
    const size_t i = index_of(name);
    return i == count_ ? nullptr : &fields_[i];
}

bool Entry::is_erased(std::string_view name) const {
    return std::find(erased_.begin(), erased_.end(), name) != erased_.end();
}

std::optional<std::string_view> Entry::find(std::string_view name) const {
    if (const Field* found = field(name)) return found->value;
    if (name == ERROR_LABEL && !error_.empty()) return error_;
    if (name == ERROR_DETAILS_LABEL && !error_details_.empty()) return error_details_;
    const std::string_view value = stream_.get(name);
    if (value.empty() || is_erased(name)) return std::nullopt;
    return value;
}

void Entry::remove_field(std::string_view name) {
    const size_t i = index_of(name);
    if (i == count_) return;
    std::swap(fields_[i], fields_[--count_]);
    if (index_.empty()) return;
    index_[fields_[i].name] = i;
    index_.erase(fields_[count_].name);
}

void Entry::add(std::string_view name, std::string_view value, From from) {
    const size_t i = index_of(name);
    if (i == fields_.size()) fields_.emplace_back();
    Field& out = fields_[i];
    out.value = value;
    out.from = from;
    if (i < count_) return;
    out.name = name;
    if (++count_ <= UNINDEXED_MAX && index_.empty()) return;
    for (size_t k = index_.size(); k < count_; ++k)
        index_.emplace(fields_[k].name, k);
}

void Entry::set(std::string_view name, std::string_view value) {
    add(name, value, From::parsed);
}

void Entry::erase(std::string_view name) {
    if (name == ERROR_LABEL) error_.clear();
    if (name == ERROR_DETAILS_LABEL) error_details_.clear();
    if (!stream_.get(name).empty() && !is_erased(name)) erased_.emplace_back(name);
    remove_field(name);
}

void Entry::extract(std::string_view name, std::string_view value, bool replace) {
    const Field* found = field(name);
    std::string other;
    if (!stream_.get(name).empty() || (found && found->from == From::metadata)) {
        name = other.append(name).append(EXTRACTED);
        found = field(name);
    }
    if (replace || !found || found->from != From::parsed) set(name, value);
}

void Entry::fail(std::string_view error, std::string_view details) {
    if (!error_.empty()) return;  // the first one is the cause
    error_ = error;
    error_details_ = details;
}

void Entry::labels(std::vector<Label>& out) const {
    out.clear();
    for (const model::Label& label : stream_)
        if (!is_erased(label.name) && !field(label.name)) out.push_back({label.name, label.value, From::stream});
    for (size_t i = 0; i < count_; ++i)
        out.push_back({fields_[i].name, fields_[i].value, fields_[i].from});
    if (!error_.empty()) out.push_back({ERROR_LABEL, error_, From::parsed});
    if (!error_details_.empty()) out.push_back({ERROR_DETAILS_LABEL, error_details_, From::parsed});
    std::sort(out.begin(), out.end(), [](const Label& a, const Label& b) { return a.name < b.name; });
}

uint64_t Entry::hash_labels(std::string_view except) const {
    uint64_t out = 0;
    const auto mix = [&](std::string_view name, std::string_view value) {
        if (name != except) out += hash64(value, hash64(name));
    };
    for (const model::Label& label : stream_)
        if (!is_erased(label.name) && !field(label.name)) mix(label.name, label.value);
    for (size_t i = 0; i < count_; ++i)
        mix(fields_[i].name, fields_[i].value);
    return out;
}

void Entry::append_labels(std::string& out) const {
    if (has_stream_labels()) {
        out += stream_.bytes();
        return;
    }
    labels(sorted_);
    for (const Label& label : sorted_) {
        put_sized(out, label.name);
        put_sized(out, label.value);
    }
}

}  // namespace belfry::logql
