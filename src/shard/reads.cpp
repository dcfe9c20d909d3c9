#include "shard/reads.h"

#include "shard/stats.h"

#include <thread>

namespace belfry::shard {

/// Precedes the arguments of a read.
struct ReadHeader {
    uint32_t shard = 0;
    int64_t offset = 0;
    ReadKind kind = ReadKind::samples;
    std::string_view tenant;
    query::BudgetLimits limits;
    bool takes_warnings = false;
    uint64_t query_id = 0;  // the same for all shards
};

void fields(auto& wire, ReadHeader& v) {
    wire(v.shard, v.offset, v.kind, v.tenant, v.limits.samples_max, v.limits.series_max, v.limits.memory_bytes_max,
         v.limits.wall_ms_max, v.takes_warnings, v.query_id);
}

namespace {

constexpr const char* INCOMPLETE = "the result is incomplete: ";

std::atomic<uint32_t> next_query_number{0};

bool was_omitted(Warnings& warnings, uint32_t shard) {
    const std::string prefix = fmt::format("{}shard {} ", INCOMPLETE, shard_name(shard));
    return std::ranges::any_of(warnings.peek(),
                               [&](const std::string& warning) { return warning.starts_with(prefix); });
}

const datapath::StoreComponent& store_of(ReadKind kind, datapath::DataPath& path) {
    if (kind < ReadKind::lines) return path.metrics();
    if (kind < ReadKind::trace) return path.logs();
    if (kind < ReadKind::blob) return path.traces();
    return path.blobs();
}

}  // namespace

// Every page starts with the warnings so far, because its reader may not wait for another one.
Status ItemWriter::flush() {
    constexpr size_t PAGE_BYTES_MAX = 256 << 10;
    page_bytes_ = std::min(2 * page_bytes_, PAGE_BYTES_MAX);
    const std::vector<std::string> warnings = warnings_ != nullptr ? warnings_->peek() : std::vector<std::string>();
    if (page_.empty() && warnings.empty()) return {};
    return served_.write(to_wire(warnings) + std::exchange(page_, {}));
}

Status serve_read(const Clock& clock,
                  const query::BudgetLimits& limits,
                  const FindDataPath& find,
                  EvaluationSlots& slots,
                  const ReadExchange::Served& served) {
    constexpr int64_t CATCH_UP_MS = 2'000;
    WireReader in(served.request);
    ReadHeader header;
    TRY(in.read(header));
    if (header.kind > ReadKind::trace_blobs)
        return make_error(Code::invalid, "its node's version does not support this read");
    const std::shared_ptr<datapath::DataPath> path = TRY(find(header.shard, header.offset));
    const datapath::StoreComponent& store = store_of(header.kind, *path);
    if (header.shard == LOCAL_STORES)
        store.settle();
    else if (!store.topic_consumer().catch_up(CATCH_UP_MS))
        return make_error(Code::try_again, "{} is behind", store.name());

    header.limits.all_memory = limits.all_memory;
    const bool evaluates = header.kind == ReadKind::partial_query || header.kind == ReadKind::partial_range ||
                           header.kind == ReadKind::partial_series;
    if (evaluates) header.limits.memory_bytes_max /= slots.per_query();
    const auto warnings = header.takes_warnings ? std::make_shared<Warnings>() : nullptr;
    query::Context context(header.tenant, header.limits, clock, {served.cancelled, warnings});
    std::shared_ptr<void> slot;
    bool needs_slot = evaluates || header.kind == ReadKind::lines || header.kind == ReadKind::line_extents ||
                      header.kind == ReadKind::traces;
    if (needs_slot) slot = TRY(slots.take(header.query_id, context));
    ReadExchange::Served paged = served;
    paged.write = [&](std::string page) -> Status {
        slot.reset();  // the reader may be waiting for another shard first
        TRY(served.write(std::move(page)));
        if (needs_slot && !evaluates) slot = TRY(slots.take(header.query_id, context));  // a search continues
        return {};
    };
    ItemWriter out(paged, warnings.get());
    const ReadCall call{header.kind, in, *path, context, out, header.shard, clock};
    TRY(header.kind < ReadKind::lines   ? serve_metric_read(call)
        : header.kind < ReadKind::trace ? serve_log_read(call)
                                        : serve_trace_read(call));
    needs_slot = false;
    return out.flush();
}

Result<ShardStreams> ShardReader::open(query::Context& context,
                                       ReadKind kind,
                                       const std::string& arguments,
                                       std::optional<uint32_t> only) const {
    TRY(context.check());
    // In this order, a tick between the two calls makes the start later, which is the safe side.
    const int64_t elapsed_ms = context.elapsed_ms();
    Result<std::vector<int64_t>> ends = end_offsets(clock.monotonic_ms() - elapsed_ms);
    if (!ends.ok()) {
        if (!context.warnings() || !context.warnings()->add("the result may be stale: " + ends.error().message))
            return ends.take_error();
        ends = std::vector<int64_t>(shard_count, 0);
    } else if (!context.accepts_ingestion_gap() && ingestion_gap.is_open()) {
        const std::string text =
            "recent data may be missing: ingestion into the shards was blocked in the last minutes";
        if (!context.warnings() || !context.warnings()->add(text)) return Error(Code::try_again, text);
    }
    ReadHeader header{.kind = kind,
                      .tenant = context.tenant(),
                      .limits = context.limits(),
                      .takes_warnings = context.warnings() != nullptr,
                      .query_id = uint64_t{self} << 32 | next_query_number++};
    if (header.limits.wall_ms_max > 0)
        header.limits.wall_ms_max = std::max<int64_t>(header.limits.wall_ms_max - elapsed_ms, 1);
    ShardStreams out;
    // A lookup would report a trace or blob as not found.
    const bool may_omit = !only && context.warnings() && context.warnings()->allows_partial_response();
    const auto add = [&](uint32_t shard, int64_t offset) {
        header.shard = shard;
        header.offset = offset;
        out.push_back(std::make_unique<ShardStream>(*this, context, shard, to_wire(header) + arguments));
        if (may_omit) out.back()->allow_omission();
    };
    add(earlier_data(), (*ends)[ADOPTED_PARTITION]);
    for (uint32_t shard = 0; shard < shard_count; ++shard)
        if (only.value_or(shard) == shard) add(shard, (*ends)[shard]);
    return out;
}

ShardStream::ShardStream(const ShardReader& reader, query::Context& context, uint32_t shard, std::string request)
    : reader_(reader),
      context_(context),
      shard_(shard),
      request_(std::move(request)),
      retry_until_ms_(reader.clock.monotonic_ms() + ShardReader::OWNER_WAIT_MS) {
    start();
}

ShardStream::~ShardStream() {
    context_.release_memory(charged_bytes_);
}

void ShardStream::start() {
    read_.reset();
    if (shard_ == LOCAL_STORES) {
        read_.emplace(reader_.exchange, reader_.self, request_);
    } else if (const auto owner = reader_.directory.find(shard_); owner && owner->report.is_open) {
        server_ = owner->node;
        read_.emplace(reader_.exchange, server_, request_);
    }
}

Result<std::optional<std::string>> ShardStream::receive_page() {
    // Otherwise a partial response would wait for each shard of a frozen node in turn.
    const auto check = [this]() -> Status {
        if (may_be_omitted_ && !has_pages_ && shard_ != LOCAL_STORES && !reader_.directory.has_report_of(server_))
            return make_error(Code::unavailable, "its node does not respond");
        return context_.check();
    };
    if (read_) return read_->next(check);
    const auto owner = reader_.directory.find(shard_);
    if (!owner) return make_error(Code::unavailable, "no reachable node owns it (see `belfry shards status`)");
    if (owner->report.error.empty()) return make_error(Code::unavailable, "{} is opening it", owner->node_name);
    // The error itself can name brokers and buckets, which not every tenant may know.
    return make_error(Code::unavailable, "{} cannot serve it; see `belfry shards status`", owner->node_name);
}

Status ShardStream::pass_warnings() {
    std::vector<std::string> warnings;
    TRY(in_.read(warnings));
    for (const std::string& warning : warnings) {
        const std::string text =
            shard_ == LOCAL_STORES ? warning : fmt::format("shard {}: {}", shard_name(shard_), warning);
        if (!context_.warnings()->add(text)) return Error(Code::damaged, text);
    }
    return {};
}

Result<bool> ShardStream::load_page() {
    // One request can make hundreds of reads, and only the first one waits for a shard.
    if (is_omitted_ || (may_be_omitted_ && !has_pages_ && was_omitted(*context_.warnings(), shard_))) return false;
    Result<std::optional<std::string>> page = receive_page();
    while (!page.ok() && page.error().code == Code::unavailable && !has_pages_ && !may_be_omitted_ &&
           reader_.clock.monotonic_ms() < retry_until_ms_) {
        TRY(context_.check());
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
        start();
        page = receive_page();
    }
    if (!page.ok()) {
        TRY(context_.check());
        const Code code = page.error().code;
        if (shard_ == LOCAL_STORES || (code != Code::unavailable && code != Code::try_again)) return page.take_error();
        // The shard itself is healthy, so it must not be omitted.
        if (page.error().message.find("query.all_memory_bytes_max") != std::string::npos) return page.take_error();
        const std::string text = fmt::format("shard {} is unavailable: {}", shard_name(shard_), page.error().message);
        is_omitted_ = may_be_omitted_ && !has_pages_ && context_.warnings()->add(INCOMPLETE + text);
        if (is_omitted_) return false;
        return Error(Code::try_again, text);
    }
    if (!*page) return false;
    has_pages_ = true;
    page_ = **std::move(page);
    in_ = WireReader(page_);
    TRY(pass_warnings());
    shard_read_bytes_total.add(page_.size());
    context_.count_bytes_read(page_.size());
    context_.release_memory(std::exchange(charged_bytes_, 0));
    // The inbox holds up to a window of further pages.
    const uint64_t bytes = page_.size() * (keeps_charges_ ? 1 : 1 + ReadExchange::WINDOW_PAGES);
    TRY(context_.charge_memory(bytes));
    if (!keeps_charges_) charged_bytes_ = bytes;
    return true;
}

}  // namespace belfry::shard
