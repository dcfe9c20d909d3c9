#include "store/log/line_scan.h"

#include "base/scope_exit.h"

#include <numeric>
#include <queue>

namespace belfry::store {

LineScan::LineScan(const LogView& sources,
                   std::string_view tenant,
                   const model::LogScan& scan,
                   const KeptFrom& kept_from,
                   const LogStore::Meter& meter,
                   const ReadContext& context)
    : sources_(sources),
      tenant_(tenant),
      scan_(scan),
      kept_from_(kept_from),
      meter_(meter),
      context_(context),
      memory_(context),
      by_parts_(scan.predicate ? context.lanes() : 0) {
    for (auto& one : by_parts_)
        one = scan.predicate->by_parts();
    for (const std::string& text : scan.contained)
        wanted_.add(words_of(text));
    for (const std::vector<std::string>& texts : scan.contained_in_any_case)
        std::ranges::transform(texts, std::back_inserter(alternatives_.emplace_back()), words_in_any_case);
    // a value ends where its words end
    for (const model::LogScan::Field& field : scan.fields)
        fields_.push_back({&field, words_of(fmt::format(" {} ", field.value))});
}

bool LineScan::has_other_fields(model::LabelsView stream) const {
    return std::any_of(fields_.begin(), fields_.end(), [&](const WantedField& one) {
        const std::string_view value = stream.get(one.field->name);
        return !value.empty() && value != one.field->value;
    });
}

Status LineScan::check_fields(const LogFile& file,
                              const LogFile::Place& stream,
                              model::LabelsView labels,
                              FilterTableReader& filters,
                              std::vector<uint8_t>& blocks) const {
    for (const WantedField& one : fields_) {
        if (!labels.get(one.field->name).empty()) continue;
        const std::vector<uint8_t> with_words =
            TRY(file.blocks_with(stream.tenant, stream.stream, one.words, blocks, context_, &filters));
        if (with_words == blocks) continue;
        for (size_t i = 0; i < blocks.size(); ++i)
            if (with_words[i] != 0) blocks[i] = 0;
        // a character may be written as \u0061
        blocks = TRY(file.blocks_with(stream.tenant, stream.stream, words_of_escape(), std::move(blocks), context_));
        for (size_t i = 0; i < blocks.size(); ++i)
            blocks[i] |= with_words[i];
    }
    return {};
}

Status LineScan::check_alternatives(const LogFile& file,
                                    const LogFile::Place& stream,
                                    FilterTableReader& filters,
                                    std::vector<uint8_t>& blocks) const {
    for (const std::vector<WantedWords>& any_of : alternatives_) {
        std::vector<uint8_t> without = blocks;
        for (const WantedWords& words : any_of) {
            const std::vector<uint8_t> with =
                TRY(file.blocks_with(stream.tenant, stream.stream, words, without, context_, &filters));
            std::ranges::transform(without, with, without.begin(), std::minus<uint8_t>());
        }
        std::ranges::transform(blocks, without, blocks.begin(), std::minus<uint8_t>());
    }
    return {};
}

bool LineScan::may_have_alternatives(const BlockWords& block) const {
    return std::ranges::all_of(alternatives_, [&](const std::vector<WantedWords>& any_of) {
        return std::ranges::any_of(any_of, [&](const WantedWords& words) { return words.may_be_in(block); });
    });
}

bool LineScan::may_have_fields(model::LabelsView stream, const BlockWords& words) const {
    return std::all_of(fields_.begin(), fields_.end(), [&](const WantedField& one) {
        return !stream.get(one.field->name).empty() || one.words.may_be_in(words) || words_of_escape().may_be_in(words);
    });
}

bool LineScan::matches(model::LabelsView stream) const {
    return !has_other_fields(stream) &&
           std::all_of(scan_.streams.begin(), scan_.streams.end(),
                       [&](const model::Matcher& matcher) { return matcher.matches(stream.get(matcher.name())); });
}

bool LineScan::has_level(const LineBlockSummary& block) const {
    if (scan_.levels.empty()) return true;
    for (size_t i = 0; i < LOG_LEVELS.size(); ++i)
        if (block.levels[i] > 0 &&
            std::find(scan_.levels.begin(), scan_.levels.end(), LOG_LEVELS[i]) != scan_.levels.end())
            return true;
    return false;
}

LineScan::Part& LineScan::add_block(model::LabelsView stream, const LineBlockSummary& summary, std::vector<Part>& out) {
    Part& part = out.emplace_back();
    part.stream = stream;
    part.begin_ns = summary.begin_ns;
    part.end_ns = summary.end_ns;
    part.lines = summary.lines;
    part.text_bytes = summary.text_bytes;
    part.summary = &summary;
    return part;
}

bool LineScan::is_in_range(const LineBlockSummary& block) const {
    return block.begin_ns < scan_.to_ns && block.end_ns >= scan_.from_ns && has_level(block);
}

Status LineScan::find_blocks(const LogFile& file, const LogFile::Tenant& tenant, std::vector<Part>& out) const {
    FilterTableReader filters = file.filter_reader();
    const uint32_t number = file.number_of(tenant);
    for (uint32_t s = 0; s < tenant.streams.size(); ++s) {
        const LogFile::Stream& stream = tenant.streams[s];
        const model::LabelsView labels(stream.labels);
        const auto is_wanted_block = [&](const LineBlockSummary& block) { return is_in_range(block); };
        if (std::ranges::none_of(stream.blocks, is_wanted_block) || !matches(labels)) continue;
        if (meter_) TRY(meter_(0, 0));
        std::vector<uint8_t> may_match;
        may_match.reserve(stream.blocks.size());
        for (const LineBlockSummary& block : stream.blocks)
            may_match.push_back(is_in_range(block) ? 1 : 0);
        may_match = TRY(file.blocks_with(number, s, wanted_, std::move(may_match), context_, &filters));
        TRY(check_alternatives(file, {number, s, 0}, filters, may_match));
        TRY(check_fields(file, {number, s, 0}, labels, filters, may_match));
        for (uint32_t b = 0; b < stream.blocks.size(); ++b) {
            if (may_match[b] == 0) continue;
            const LineBlockSummary& block = stream.blocks[b];
            ErasedTimes erased = sources_.manifest.erased(file.name(), tenant_, labels, block.begin_ns, block.end_ns);
            if (erased.contain_all(block.begin_ns, block.end_ns)) continue;
            Part& part = add_block(labels, block, out);
            part.erased = std::move(erased);
            part.file = &file;
            part.place = {number, s, b};
        }
    }
    return {};
}

// What is found lives as long as the epoch: its requests and blocks do not change, but the lists of them do.
void LineScan::find_in_head(const LogEpoch& epoch) {
    const std::shared_lock lock(epoch.mutex);
    const auto streams = epoch.tenants.find(tenant_);
    if (streams == epoch.tenants.end()) return;
    const auto first = static_cast<std::ptrdiff_t>(parts_.size());
    for (const auto& [labels, stream] : streams->second) {
        if (stream.begin_ns >= scan_.to_ns || stream.end_ns < scan_.from_ns) continue;
        if (!matches(model::LabelsView(labels))) continue;
        for (const auto& block : stream.blocks)
            if (is_in_range(block->summary) && wanted_.may_be_in(block->words) && may_have_alternatives(block->words) &&
                may_have_fields(model::LabelsView(labels), block->words))
                add_block(model::LabelsView(labels), block->summary, parts_).block = block;
        if (stream.pieces.empty()) continue;
        Part& part = parts_.emplace_back();
        part.pieces = stream.pieces;
        part.stream = model::LabelsView(labels);
        part.begin_ns = stream.begin_ns;
        part.end_ns = stream.end_ns;
    }
    std::stable_sort(parts_.begin() + first, parts_.end(),
                     [](const Part& a, const Part& b) { return a.stream.bytes() < b.stream.bytes(); });
}

Status LineScan::find_parts() {
    std::vector<std::vector<Part>> by_file(sources_.files.size());
    const auto search_file = [&](size_t i, size_t /*lane*/) {
        const LogFile::Tenant* tenant = sources_.files[i]->find_tenant(tenant_);
        return tenant ? find_blocks(*sources_.files[i], *tenant, by_file[i]) : Status();
    };
    const bool reads_indexes =
        wanted_.needs_filter() || !wanted_.letters.empty() || !alternatives_.empty() || !fields_.empty();
    const auto touch_indexes = [&](size_t i) {
        std::vector<Part> found;
        const LogFile::Tenant* tenant = sources_.files[i]->find_tenant(tenant_);
        return tenant ? find_blocks(*sources_.files[i], *tenant, found) : Status();
    };
    const kv::Prefetcher prefetcher(by_file.size(), touch_indexes, kv::Prefetcher::WINDOW_MAX);
    TRY((reads_indexes ? context_ : ReadContext::strict()).try_each(by_file.size(), search_file));
    for (std::vector<Part>& found : by_file)
        std::ranges::move(std::exchange(found, std::vector<Part>()), std::back_inserter(parts_));
    for (const auto& epoch : sources_.epochs)
        find_in_head(*epoch);
    return memory_.grow_to(parts_.size() * sizeof(Part));
}

bool LineScan::is_wanted(const Part& part,
                         const model::LogLines& lines,
                         const model::LogLines::Line& line,
                         int64_t from_ns) const {
    if (line.text.empty() && !scan_.contained_in_any_case.empty()) return false;  // also if the search left it out
    return line.time_ns >= from_ns && line.time_ns < scan_.to_ns && contains_all(line.text, scan_.contained) &&
           !part.erased.contain(lines, line);
}

std::string LineScan::name_of(const Part& part) {
    return part.file ? part.file->name() : "newest lines";
}

Result<std::string_view> LineScan::bytes_of(const Part& part) {
    if (part.file) return part.file->block(part.place);
    return part.block ? std::string_view(part.block->bytes).substr(sizeof(uint32_t)) : std::string_view();
}

Status LineScan::touch(const Part& part) {
    (void)TRY(bytes_of(part));
    return {};
}

Result<std::vector<LineScan::Verdict>> LineScan::evaluate(const Part& part, std::string_view bytes, size_t lane) const {
    if (scan_.predicate == nullptr) return std::vector<Verdict>(part.lines, {Verdict::wanted});
    std::vector<Verdict> out;
    if (by_parts_[lane]) out = TRY(evaluate_lines(bytes, part.stream, *by_parts_[lane]).context("{}", name_of(part)));
    if (out.empty()) out.assign(part.lines, {Verdict::unknown});
    return out;
}

TextSelection LineScan::selection_of(std::span<const Verdict> verdicts) const {
    TextSelection out{.contained = scan_.contained, .contained_in_any_case = scan_.contained_in_any_case};
    for (const Verdict& verdict : verdicts)
        out.lines.push_back(is_unwanted(verdict) ? 0 : 1);
    return out;
}

Status LineScan::skip(const Part& part, const Error& error) const {
    return part.file ? context_.skip(part.file->name(), LogFile::describe(part.place), error) : error;
}

Status LineScan::decode(const Part& part, std::string_view bytes, size_t lane, OpenLines& out) const {
    const int64_t from_ns = std::max(scan_.from_ns, kept_from_(part.stream));
    std::vector<Verdict> verdicts;
    if (scan_.predicate != nullptr) {
        verdicts = TRY(evaluate(part, bytes, lane));
        if (std::all_of(verdicts.begin(), verdicts.end(), is_unwanted)) return {};
    }
    TRY(read_line_block(bytes, out.block, selection_of(verdicts)).context("{}", name_of(part)));
    for (size_t i = 0; i < out.block.lines.size(); ++i) {
        const model::LogLines::Line& line = out.block.lines[i];
        const bool is_accepted = verdicts.empty() || !is_unwanted(verdicts[i]);
        if (is_accepted && is_wanted(part, out.block, line, from_ns)) out.lines.push_back({&out.block, &line});
    }
    return {};
}

void LineScan::start_read_ahead(model::LogOrder order) {
    opening_order_.resize(parts_.size());
    std::iota(opening_order_.begin(), opening_order_.end(), 0);
    if (order == model::LogOrder::newest_first)
        std::ranges::sort(opening_order_, std::greater(), [this](size_t i) { return std::pair(parts_[i].end_ns, i); });
    if (order == model::LogOrder::oldest_first)
        std::ranges::sort(opening_order_, std::less(), [this](size_t i) { return std::pair(parts_[i].begin_ns, i); });
    for (size_t position = 0; position < parts_.size(); ++position)
        parts_[opening_order_[position]].position = position;
    filters_.resize(context_.lanes());
    ahead_ = std::make_unique<ReadAhead<Prefetched>>(context_, parts_.size(), [this](size_t position, size_t lane) {
        return prefetch(parts_[opening_order_[position]], lane);
    });
}

Result<LineScan::Prefetched> LineScan::prefetch(const Part& part, size_t lane) {
    if (meter_) TRY(meter_(0, 0));
    downloads_->at(part.position);
    const std::string_view bytes = TRY(bytes_of(part));
    if (bytes.empty()) return Prefetched();
    auto lines = std::make_unique<OpenLines>();
    TRY(decode(part, bytes, lane, *lines));
    if (scan_.make_filter && lines->has_next()) TRY(apply_filter(part, lane, *lines));
    if (!lines->has_next()) lines = std::make_unique<OpenLines>();  // frees the text
    const uint64_t memory_bytes = lines->memory_bytes();
    return Prefetched{std::move(lines), bytes.size(), memory_bytes};
}

Status LineScan::apply_filter(const Part& part, size_t lane, OpenLines& lines) {
    constexpr size_t BYTES_PER_CHECK = 32 << 10;
    constexpr size_t LINE_COST_BYTES = 64;
    model::LogScan::Filter& filter = filters_[lane];
    if (!filter) filter = TRY(scan_.make_filter());
    size_t kept = 0;
    size_t unchecked_bytes = 0;
    for (size_t i = 0; i < lines.lines.size(); ++i) {
        const model::LogLines::Line& line = *lines.lines[i].line;
        unchecked_bytes += LINE_COST_BYTES + line.text.size();
        if (meter_ && unchecked_bytes >= BYTES_PER_CHECK) {
            TRY(meter_(0, 0));
            unchecked_bytes = 0;
        }
        if (!is_selective(i, kept) || filter({part.stream, line.time_ns, line.text, lines.block.metadata_of(line)}))
            lines.lines[kept++] = lines.lines[i];
    }
    lines.lines.resize(kept);
    return {};
}

Status LineScan::open(Part& part, bool newest_first) {
    Prefetched ready = part.rest ? Prefetched() : ahead_->take(part.position).value_or(Prefetched());
    const bool is_ready = ready.lines != nullptr;
    downloads_->at(part.position);
    part.open = is_ready ? std::move(ready.lines) : std::make_unique<OpenLines>();
    OpenLines& open = *part.open;
    const int64_t from_ns = std::max(scan_.from_ns, kept_from_(part.stream));
    if (is_ready) {
        if (meter_) TRY(meter_(part.lines, ready.stored_bytes));
    } else if (const Result<std::string_view> bytes = bytes_of(part); !bytes) {
        TRY(skip(part, bytes.error()));
    } else if (!bytes->empty()) {
        if (meter_) TRY(meter_(part.rest ? 0 : part.lines, bytes->size()));
        if (const Status decoded = decode(part, *bytes, 0, open); !decoded) TRY(skip(part, decoded.error()));
    } else {
        for (const LogEpoch::Piece& piece : part.pieces)
            for (const model::LogLines::Line& line : piece.lines())
                if (is_wanted(part, *piece.request, line, from_ns)) open.lines.push_back({piece.request.get(), &line});
        std::stable_sort(open.lines.begin(), open.lines.end(),
                         [](const auto& a, const auto& b) { return a.line->time_ns < b.line->time_ns; });
    }
    if (newest_first) std::reverse(open.lines.begin(), open.lines.end());
    if (part.rest) open.skip_to(*part.rest, newest_first);
    part.rest.reset();
    open_bytes_ += open.memory_bytes();
    return memory_.grow_to(parts_.size() * sizeof(Part) + open_bytes_ + ahead_->waiting_bytes());
}

void LineScan::close(Part& part) {
    open_bytes_ -= part.open->memory_bytes();
    part.open = nullptr;
}

// The blocks of many streams overlap in time, and mostly the query ends before it needs more of each than its first lines.
void LineScan::shrink_open_parts() {
    const auto is_decoded = [](const Part& part) { return part.open != nullptr && part.summary != nullptr; };
    const auto count = static_cast<uint64_t>(std::count_if(parts_.begin(), parts_.end(), is_decoded));
    for (Part& part : parts_) {
        if (!is_decoded(part)) continue;
        const uint64_t share_bytes = context_.buffer_bytes_max() / 2 / count;
        if (part.open->memory_bytes() <= share_bytes) continue;
        std::unique_ptr<OpenLines> window = part.open->window(share_bytes, part.rest);
        close(part);
        open_bytes_ += window->memory_bytes();
        part.open = std::move(window);
    }
    shrunk_bytes_ = open_bytes_;
}

bool LineScan::give_next(Part& part, const LogStore::Visit& visit) {
    const LineBlockWriter::Line& found = part.open->lines[part.open->next++];
    return visit({part.stream, found.line->time_ns, found.line->text, found.of->metadata_of(*found.line)});
}

Status LineScan::run(model::LogOrder order, const LogStore::Visit& visit) {
    TRY(find_parts());
    start_read_ahead(order);
    kv::Prefetcher downloads(
        parts_.size(), [this](size_t position) { return touch(parts_[opening_order_[position]]); },
        order == model::LogOrder::any ? kv::Prefetcher::WINDOW_MAX : kv::Prefetcher::FIRST_WINDOW);
    downloads_ = &downloads;
    const ScopeExit forget([this] { downloads_ = nullptr; });
    if (order != model::LogOrder::any) return run_ordered(order == model::LogOrder::newest_first, visit);
    for (Part& part : parts_) {
        TRY(open(part, false));
        while (part.open->has_next())
            if (!give_next(part, visit)) return {};
        close(part);
    }
    return {};
}

// A part waits under the first time that it can have; it is opened when none of the others can have an earlier one.
Status LineScan::run_ordered(bool newest_first, const LogStore::Visit& visit) {
    struct Next {
        int64_t time_ns = 0;
        size_t part = 0;
    };
    const auto comes_later = [&](const Next& a, const Next& b) {
        const auto ahead = std::pair(a.time_ns, a.part) < std::pair(b.time_ns, b.part);
        return newest_first ? ahead : !ahead;
    };
    std::priority_queue<Next, std::vector<Next>, decltype(comes_later)> waiting(comes_later);
    for (size_t i = 0; i < parts_.size(); ++i)
        waiting.push({newest_first ? parts_[i].end_ns : parts_[i].begin_ns, i});
    while (!waiting.empty()) {
        const size_t number = waiting.top().part;
        waiting.pop();
        Part& part = parts_[number];
        if (!part.open) {
            // What cannot shrink must not cause another pass for each block.
            if (open_bytes_ > std::max(context_.buffer_bytes_max(), shrunk_bytes_ + context_.buffer_bytes_max() / 2))
                shrink_open_parts();
            TRY(open(part, newest_first));
        }
        const OpenLines& lines = *part.open;
        while (lines.has_next() && (waiting.empty() || !comes_later({lines.next_ns(), number}, waiting.top())))
            if (!give_next(part, visit)) return {};
        if (lines.has_next()) {
            waiting.push({lines.next_ns(), number});
            continue;
        }
        close(part);
        if (part.rest) waiting.push({part.rest->time_ns, number});
    }
    return {};
}

}  // namespace belfry::store
