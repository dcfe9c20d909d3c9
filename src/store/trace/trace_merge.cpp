#include "store/trace/trace_merge.h"

#include "store/trace/block_prefetch.h"

namespace belfry::store {

using model::SpanField;
using model::SpanOperator;

namespace {

constexpr uint64_t KNOWN_BLOCKS_MAX = 8;
constexpr uint64_t KNOWN_BLOCK_BYTES = 10ULL << 20;   // typically
constexpr uint64_t LARGE_TRACE_BYTES = 256ULL << 10;  // a scan does not charge smaller traces one by one

int64_t earlier(int64_t time_ns, int64_t by_ns) {
    return time_ns < INT64_MIN + by_ns ? INT64_MIN : time_ns - by_ns;
}
int64_t later(int64_t time_ns, int64_t by_ns) {
    return time_ns > INT64_MAX - by_ns ? INT64_MAX : time_ns + by_ns;
}

template <typename T>
bool overlaps(const T& what, int64_t from_ns, int64_t to_ns) {
    return is_in({what.begin_ns, what.end_ns}, from_ns, to_ns);
}

/// False: no span of the block can meet one of the conditions.
bool may_meet(const BlockSummary& block, const std::vector<model::SpanCondition>& conditions) {
    return std::all_of(conditions.begin(), conditions.end(), [&](const model::SpanCondition& c) {
        const bool is_one = c.op == SpanOperator::equal && c.value.integer >= 0 && c.value.integer < 64;
        if (c.field == SpanField::kind && is_one) return (block.kinds >> c.value.integer & 1) != 0;
        if (c.field == SpanField::status && is_one) return (block.statuses >> c.value.integer & 1) != 0;
        if (c.field != SpanField::duration_ns) return true;
        model::SpanCondition bound = c;
        model::AttributeValue duration;
        duration.kind = model::ValueKind::integer;
        const bool upwards = c.op == SpanOperator::greater || c.op == SpanOperator::greater_equal;
        const bool downwards = c.op == SpanOperator::less || c.op == SpanOperator::less_equal;
        duration.integer = std::max<int64_t>(0, upwards ? block.greatest_duration_ns : block.least_duration_ns);
        return (!upwards && !downwards) || meets(duration, bound);
    });
}

/// False: the head has not even the text that a condition asks for.
bool may_meet(const SpanRows& rows, const std::vector<model::SpanCondition>& conditions) {
    return std::all_of(conditions.begin(), conditions.end(), [&](const model::SpanCondition& c) {
        if (c.op != SpanOperator::equal || c.value.kind != model::ValueKind::text || rows.texts().find(c.value.text))
            return true;
        const auto& columns = rows.table().columns;  // an array may hold it
        return std::any_of(columns.begin(), columns.end(),
                           [](const AttributeColumn& column) { return column.kind == model::ValueKind::array; });
    });
}

/// What is looked at to decide about conditions is needed, too.
model::SpanNeeds needs_of(const model::TraceScan& scan) {
    model::SpanNeeds out = scan.needs;
    out.details = true;  // traces are assembled by them
    for (const model::SpanCondition& c : scan.conditions) {
        if (c.field != SpanField::attribute && c.field != SpanField::service) continue;
        if (out.keys) out.keys->push_back(c.field == SpanField::service ? std::string(SERVICE_NAME) : c.key);
        if (c.scope == model::AttributeScope::event || c.scope == model::AttributeScope::link) out.events = true;
    }
    return out;
}

/// Lets the meter cancel a scan that reads no block and visits no trace, because the conditions reject those of the head.
Status check_periodically(const ReadMeter& meter, size_t entries) {
    constexpr size_t ENTRIES_PER_CHECK = 256;
    return meter && entries % ENTRIES_PER_CHECK == 0 ? meter(0, 0) : Status();
}

}  // namespace

uint64_t OpenBlock::memory_bytes() const {
    return reader.memory_bytes() + table.spans.size() * sizeof(SpanTable::Span) +
           table.traces.size() * sizeof(SpanTable::Trace) + table.values.size() * sizeof(uint64_t) +
           table.events.size() * sizeof(SpanTable::Event) + table.links.size() * sizeof(SpanTable::Link);
}

std::shared_ptr<OpenBlock> SpareBlocks::take() {
    const std::lock_guard lock(mutex_);
    if (blocks_.empty()) return std::make_shared<OpenBlock>();
    std::shared_ptr<OpenBlock> out = std::move(blocks_.back());
    blocks_.pop_back();
    return out;
}

void SpareBlocks::give(std::vector<std::shared_ptr<OpenBlock>> blocks) {
    const std::lock_guard lock(mutex_);
    for (std::shared_ptr<OpenBlock>& block : blocks)
        if (blocks_.size() < KEPT && block.use_count() == 1 && block->reader.memory_bytes() <= KEPT_BYTES_MAX)
            blocks_.push_back(std::move(block));
}

TraceMerge::TraceMerge(
    Sources sources, std::string_view tenant, ReadMeter meter, const ReadContext& context, SpareBlocks* spare)
    : epochs_(std::move(sources.epochs)),
      tenant_(tenant),
      meter_(std::move(meter)),
      context_(context),
      memory_(context),
      spare_(spare) {
    for (auto& file : sources.files)
        if (const auto place = file->find_tenant(tenant)) files_.push_back({std::move(file), *place});
}

TraceMerge::~TraceMerge() {
    heap_.clear();
    known_.clear();
    held_.clear();
    if (spare_ != nullptr) spare_->give(std::move(blocks_));
}

// ---------------------------------------------------------------- blocks

Status TraceMerge::skip(uint32_t file, uint32_t number, const Error& error) const {
    const File& of = files_[file];
    return context_.skip(of.file->name(), fmt::format("tenant {} block {}", of.tenant, number), error);
}

uint64_t TraceMerge::batch_bytes(const model::SpanBatch& trace) {
    return trace.spans.size() * sizeof(model::Span) + trace.attributes.size() * sizeof(model::Attribute) +
           trace.events.size() * sizeof(model::SpanEvent) + trace.links.size() * sizeof(model::SpanLink);
}

Status TraceMerge::charge_memory(uint64_t extra_bytes) {
    constexpr uint64_t JOINED_BYTES = 96;  // with its node in the map
    uint64_t bytes = extra_bytes + heap_.capacity() * sizeof(Entry) + joined_.size() * JOINED_BYTES;
    for (const std::shared_ptr<Block>& block : blocks_)
        bytes += block->memory_bytes();
    return memory_.grow_to(bytes);
}

Result<std::shared_ptr<TraceMerge::Block>> TraceMerge::open_block(uint32_t file, uint32_t number, BlockHead head) {
    const File& of = files_[file];
    const std::string_view streams = TRY(of.file->streams(of.tenant, number));
    if (meter_) TRY(meter_(head.counts.spans, streams.size()));
    auto spare = std::find_if(blocks_.begin(), blocks_.end(), [](const auto& block) { return block.use_count() == 1; });
    if (spare == blocks_.end())
        spare = blocks_.insert(spare, spare_ != nullptr ? spare_->take() : std::make_shared<Block>());
    (*spare)->reader.begin(std::move(head), streams);
    if (context_.charge_memory)
        (*spare)->reader.charge_growth_to([this](uint64_t bytes) { return charge_memory(bytes); });
    return *spare;
}

Result<std::shared_ptr<TraceMerge::Block>> TraceMerge::loaded_block(uint32_t file, uint32_t number) {
    for (const Known& known : known_)
        if (known.file == file && known.number == number) return known.block;
    const File& of = files_[file];
    std::shared_ptr<Block> block = TRY(open_block(file, number, TRY(of.file->head(of.tenant, number))));
    model::SpanNeeds needs = needs_;
    needs.ids = true;  // spans that are in several blocks are told apart by them
    if (needs.keys) needs.keys->emplace_back(SERVICE_NAME);
    TRY(block->reader.load(block->table, needs).context("{}", of.file->name()));
    if (known_.size() == std::clamp<uint64_t>(context_.buffer_bytes_max() / KNOWN_BLOCK_BYTES, 1, KNOWN_BLOCKS_MAX))
        known_.erase(known_.begin());
    known_.push_back({file, number, block});
    return block;
}

Result<std::shared_ptr<TraceMerge::Block>> TraceMerge::block_of(const model::TraceId& id,
                                                                uint32_t file,
                                                                uint32_t number) {
    const File& of = files_[file];
    std::shared_ptr<Block> block = TRY(open_block(file, number, TRY(of.file->head(of.tenant, number))));
    const SpanBlockReader::Marks wanted = TRY(block->reader.traces_with(id).context("{}", of.file->name()));
    TRY(block->reader.load(block->table, needs_, &wanted).context("{}", of.file->name()));
    return block;
}

Result<const model::SpanBatch*> TraceMerge::find(const model::TraceId& id) {
    needs_ = {};
    known_.clear();
    head_columns_.clear();
    return find(id, false);
}

Result<const model::SpanBatch*> TraceMerge::find(const model::TraceId& id, bool one_of_many) {
    builder_.clear();
    held_.clear();
    for (uint32_t i = 0; i < files_.size(); ++i) {
        files_[i].file->find_blocks(files_[i].tenant, id, found_blocks_);
        for (const uint32_t number : std::vector(found_blocks_)) {
            const auto read = one_of_many ? loaded_block(i, number) : block_of(id, i, number);
            if (!read) {
                TRY(skip(i, number, read.error()));
                continue;
            }
            const std::shared_ptr<Block>& block = *read;
            held_.push_back(block);
            TRY(charge_memory());
            for (const SpanTable::Trace& trace : block->table.traces)
                if (trace.id == id) builder_.add(block->table, trace);
        }
    }
    for (uint32_t i = 0; i < epochs_.size(); ++i) {
        const std::shared_lock lock(epochs_[i]->mutex);
        const auto rows = epochs_[i]->tenants.find(tenant_);
        if (rows == epochs_[i]->tenants.end()) continue;
        const SpanTable& table = rows->second.table();
        if (const auto place = rows->second.find(id))
            builder_.add(table, table.traces[*place], needed_columns(i, table));
    }
    const model::SpanBatch* const trace = &builder_.finish();
    TRY(charge_memory(batch_bytes(*trace)));
    return trace;
}

const model::SpanBatch* TraceMerge::trace_of_head(uint32_t epoch, uint32_t place) {
    builder_.clear();
    {
        const std::shared_lock lock(epochs_[epoch]->mutex);
        const SpanTable& table = epochs_[epoch]->tenants.find(tenant_)->second.table();
        if (!head_filters_.at(epoch).may_meet(table.traces[place])) return nullptr;
        builder_.add(table, table.traces[place], needed_columns(epoch, table));
    }
    return &builder_.finish();
}

std::span<const uint8_t> TraceMerge::needed_columns(uint32_t epoch, const SpanTable& table) {
    if (!needs_.keys) return {};
    head_columns_.resize(epochs_.size());
    std::vector<uint8_t>& out = head_columns_[epoch];
    while (out.size() < table.columns.size()) {
        const std::string_view key = table.texts[table.columns[out.size()].key];
        out.push_back(std::find(needs_.keys->begin(), needs_.keys->end(), key) != needs_.keys->end() ? 1 : 0);
    }
    return out;
}

// ---------------------------------------------------------------- scans

// Blocks are opened before traces of the same time are due.
bool TraceMerge::is_due_after(const Entry& a, const Entry& b) const {
    if (a.newest_ns != b.newest_ns) return (a.newest_ns < b.newest_ns) == (order_ == Order::newest_first);
    return a.kind > b.kind;
}

void TraceMerge::push(Entry entry) {
    heap_.push_back(std::move(entry));
    std::push_heap(heap_.begin(), heap_.end(), [this](const Entry& a, const Entry& b) { return is_due_after(a, b); });
}

void TraceMerge::push_trace(const std::shared_ptr<Block>& block, uint32_t place) {
    const int64_t newest_ns = block->table.traces[place].newest_ns;
    push({.newest_ns = newest_ns, .kind = Entry::Kind::block_trace, .place = place, .block = block});
}

void TraceMerge::find_joined(const model::TraceScan& scan) {
    const int64_t from_ns = earlier(scan.from_ns, JOIN_GAP_NS);
    const int64_t to_ns = later(scan.to_ns, JOIN_GAP_NS);
    joined_.clear();
    const auto add = [&](const JoinedTrace& trace) {
        const auto [it, is_new] = joined_.try_emplace(trace.id, trace);
        if (is_new) return;
        it->second.begin_ns = std::min(it->second.begin_ns, trace.begin_ns);
        it->second.newest_ns = std::max(it->second.newest_ns, trace.newest_ns);
        it->second.end_ns = std::max(it->second.end_ns, trace.end_ns);
    };
    for (const File& f : files_) {
        for (const JoinedTrace& trace : f.file->tenants()[f.tenant].joined)
            if (overlaps(trace, from_ns, to_ns)) add(trace);
    }
    for (const auto& epoch : epochs_) {
        const std::shared_lock lock(epoch->mutex);
        const auto rows = epoch->tenants.find(tenant_);
        if (rows == epoch->tenants.end()) continue;
        for (const uint32_t place : rows->second.joined()) {
            const SpanTable::Trace& t = rows->second.table().traces[place];
            if (overlaps(t, from_ns, to_ns)) add({t.id, t.begin_ns, t.newest_ns, t.end_ns});
        }
    }
}

void TraceMerge::add_files(const model::TraceScan& scan) {
    for (uint32_t i = 0; i < files_.size(); ++i) {
        const std::vector<BlockSummary>& blocks = files_[i].file->tenants()[files_[i].tenant].blocks;
        for (uint32_t number = 0; number < blocks.size(); ++number) {
            const BlockSummary& block = blocks[number];
            if (!overlaps(block, scan.from_ns, scan.to_ns) || !may_meet(block, scan.conditions)) continue;
            heap_.push_back({.newest_ns = order_ == Order::newest_first ? block.newest_ns : block.least_newest_ns,
                             .kind = Entry::Kind::block,
                             .source = i,
                             .place = number});
        }
    }
}

void TraceMerge::add_heads(const model::TraceScan& scan) {
    const DurationFilter durations(scan);
    for (uint32_t i = 0; i < epochs_.size(); ++i) {
        const std::shared_lock lock(epochs_[i]->mutex);
        const auto rows = epochs_[i]->tenants.find(tenant_);
        if (rows == epochs_[i]->tenants.end()) continue;
        if (!durations.may_meet(rows->second.table(), rows->second.longest_ns())) continue;
        slow_heads_.push_back(i);
        if (!may_meet(rows->second, scan.conditions)) continue;
        head_filters_.try_emplace(i, scan, rows->second);
        const auto& traces = rows->second.table().traces;
        // Without these limits every trace gets an entry, and growing the list step by step would take most of the time.
        if (!durations.has_minimum() && scan.from_ns <= epochs_[i]->oldest_ns && scan.to_ns > epochs_[i]->newest_ns)
            heap_.reserve(heap_.size() + traces.size() + joined_.size());
        for (uint32_t place = 0; place < traces.size(); ++place) {
            const SpanTable::Trace& t = traces[place];
            if (!overlaps(t, scan.from_ns, scan.to_ns) || !durations.may_meet(t) || joined_.contains(t.id)) continue;
            heap_.push_back({.newest_ns = t.newest_ns, .kind = Entry::Kind::head_trace, .source = i, .place = place});
        }
    }
}

// A merged span has the duration of one of its parts, so the bounds of the parts apply.
bool TraceMerge::may_be_slow(const model::TraceId& id, const DurationFilter& durations) {
    for (const uint32_t i : slow_heads_) {
        const std::shared_lock lock(epochs_[i]->mutex);
        if (epochs_[i]->tenants.find(tenant_)->second.find(id)) return true;
    }
    for (const File& of : files_) {
        of.file->find_blocks(of.tenant, id, found_blocks_);
        for (const uint32_t number : found_blocks_) {
            const Result<BlockHead> filters =
                of.file->filters(of.tenant, number);  // reading the trace reports an error
            if (!filters || durations.may_meet(filters->duration_bounds)) return true;
        }
    }
    return false;
}

Result<const model::SpanBatch*> TraceMerge::joined_trace(const model::TraceId& id, const DurationFilter& durations) {
    if (durations.has_minimum() && !may_be_slow(id, durations)) return static_cast<const model::SpanBatch*>(nullptr);
    return find(id, true);
}

void TraceMerge::add_joined() {
    for (const auto& [id, trace] : joined_)
        heap_.push_back({.newest_ns = trace.newest_ns, .kind = Entry::Kind::joined, .id = id});
}

Result<bool> TraceMerge::passes_filters(const Entry& entry, const model::TraceScan& scan) const {
    if (scan.conditions.empty()) return true;
    const File& of = files_[entry.source];
    const BlockHead filters = TRY(of.file->filters(of.tenant, entry.place));
    return DurationFilter(scan).may_meet(filters.duration_bounds) &&
           SpanBlockReader::may_meet(filters.filter, scan.conditions);
}

// Null: its filter says that no trace meets the conditions.
Result<std::shared_ptr<TraceMerge::Block>> TraceMerge::searched_block(const Entry& entry,
                                                                      const model::TraceScan& scan) {
    const File& of = files_[entry.source];
    if (!TRY(passes_filters(entry, scan))) return std::shared_ptr<Block>();
    return open_block(entry.source, entry.place, TRY(of.file->head(of.tenant, entry.place)));
}

// The times of its spans need not be looked at when all of them are in the range.
model::TraceScan TraceMerge::scan_of_block(const Entry& entry, const model::TraceScan& scan) const {
    const BlockSummary& block = files_[entry.source].file->tenants()[files_[entry.source].tenant].blocks[entry.place];
    model::TraceScan out = scan;
    if (block.begin_ns >= scan.from_ns && (block.end_ns < scan.to_ns || scan.to_ns == INT64_MAX)) {
        out.from_ns = INT64_MIN;
        out.to_ns = INT64_MAX;
    }
    return out;
}

/// No trace of others, or of several blocks, is due among those of the block.
bool TraceMerge::is_due_alone(const SpanTable& block) const {
    int64_t newest_ns = INT64_MIN;
    for (const SpanTable::Trace& t : block.traces) {
        newest_ns = std::max(newest_ns, t.newest_ns);
        if (!joined_.empty() && joined_.contains(t.id)) return false;
    }
    return heap_.empty() || heap_.front().newest_ns > newest_ns;
}

Result<bool> TraceMerge::load_candidates(Block& block, const Entry& entry, const model::TraceScan& scan) const {
    const File& of = files_[entry.source];
    const std::vector<uint8_t> accepted =
        TRY(block.reader.candidates(scan_of_block(entry, scan)).context("{}", of.file->name()));
    if (std::find(accepted.begin(), accepted.end(), 1) == accepted.end()) return false;
    TRY(block.reader.load(block.table, needs_, &accepted).context("{}", of.file->name()));
    return true;
}

Status TraceMerge::open_entry(const Entry& entry, const model::TraceScan& scan, const VisitBlock& visit_block) {
    const std::shared_ptr<Block> block = TRY(searched_block(entry, scan));
    if (!block || !TRY(load_candidates(*block, entry, scan))) return {};
    TRY(charge_memory());
    if (visit_block && is_due_alone(block->table) && TRY(visit_block(block->table))) return {};
    for (uint32_t place = 0; place < block->table.traces.size(); ++place)
        if (!joined_.contains(block->table.traces[place].id)) push_trace(block, place);
    return {};
}

void TraceMerge::begin_scan(const model::TraceScan& scan, Order order) {
    order_ = order;
    needs_ = needs_of(scan);
    heap_.clear();
    known_.clear();
    head_columns_.clear();
    head_filters_.clear();
    slow_heads_.clear();
    find_joined(scan);
}

Status TraceMerge::scan(const model::TraceScan& scan, Order order, const Visit& visit, const VisitBlock& visit_block) {
    begin_scan(scan, order);
    add_files(scan);
    Prefetch prefetch(*this, scan, Prefetch::Unit::traces, heap_);
    add_heads(scan);
    add_joined();
    std::make_heap(heap_.begin(), heap_.end(), [this](const Entry& a, const Entry& b) { return is_due_after(a, b); });
    TRY(charge_memory());
    for (size_t count = 1; !heap_.empty(); ++count) {
        TRY(check_periodically(meter_, count));
        std::pop_heap(heap_.begin(), heap_.end(),
                      [this](const Entry& a, const Entry& b) { return is_due_after(a, b); });
        const Entry entry = std::move(heap_.back());
        heap_.pop_back();
        const model::SpanBatch* trace = nullptr;
        if (entry.kind == Entry::Kind::block) {
            if (TRY(prefetch.consume(entry))) continue;
            if (const Status opened = open_entry(entry, scan, visit_block); !opened)
                TRY(skip(entry.source, entry.place, opened.error()));
            continue;
        }
        if (entry.kind == Entry::Kind::joined) {
            trace = TRY(joined_trace(entry.id, DurationFilter(scan)));
        } else if (entry.kind == Entry::Kind::block_trace) {
            builder_.clear();
            builder_.add(entry.block->table, entry.block->table.traces[entry.place]);
            trace = &builder_.finish_ordered();
        } else {
            trace = trace_of_head(entry.source, entry.place);
        }
        if (trace == nullptr || trace->spans.empty() || !meets(*trace, scan)) continue;
        if (const uint64_t bytes = batch_bytes(*trace); bytes >= LARGE_TRACE_BYTES) TRY(charge_memory(bytes));
        if (!TRY(visit(*trace, entry.kind == Entry::Kind::joined))) return {};
    }
    return {};
}

Status TraceMerge::scan_spans(const model::TraceScan& scan, const SpanBlockReader::VisitSpans& visit) {
    begin_scan(scan, Order::newest_first);
    add_files(scan);
    std::sort(heap_.begin(), heap_.end(), [this](const Entry& a, const Entry& b) { return is_due_after(b, a); });
    const std::vector<Entry> blocks = std::move(heap_);
    heap_.clear();
    add_heads(scan);
    add_joined();
    TRY(charge_memory());
    std::reverse(heap_.begin(), heap_.end());  // roughly the newest first
    size_t count = 0;
    for (const Entry& entry : heap_) {
        TRY(check_periodically(meter_, ++count));
        const model::SpanBatch* const trace = entry.kind == Entry::Kind::joined
                                                  ? TRY(joined_trace(entry.id, DurationFilter(scan)))
                                                  : trace_of_head(entry.source, entry.place);
        if (trace != nullptr && !trace->spans.empty() && !TRY(visit(*trace))) return {};
    }
    Prefetch prefetch(*this, scan, Prefetch::Unit::spans, blocks);
    for (const Entry& entry : blocks) {
        if (TRY(prefetch.consume(entry))) continue;
        const Result<bool> wants_more = visit_spans(entry, scan, visit);
        if (!wants_more) TRY(skip(entry.source, entry.place, wants_more.error()));
        if (wants_more && !*wants_more) return {};
        TRY(charge_memory());
    }
    return {};
}

// All columns are read and checked before the first span is visited, so a corrupt block gives none.
Result<bool> TraceMerge::visit_spans(const Entry& entry,
                                     const model::TraceScan& scan,
                                     const SpanBlockReader::VisitSpans& visit) {
    const std::shared_ptr<Block> block = TRY(searched_block(entry, scan));
    return block ? visit_spans(*block, entry, scan, visit) : true;
}

Result<bool> TraceMerge::visit_spans(Block& block,
                                     const Entry& entry,
                                     const model::TraceScan& scan,
                                     const SpanBlockReader::VisitSpans& visit) const {
    SpanBlockReader::IsLeftOut is_joined;
    if (!joined_.empty()) is_joined = [this](const model::TraceId& id) { return joined_.contains(id); };
    return block.reader.visit_spans(scan_of_block(entry, scan), is_joined, visit)
        .context("{}", files_[entry.source].file->name());
}

}  // namespace belfry::store
