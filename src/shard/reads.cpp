#include "shard/reads.h"

#include "shard/stats.h"
#include "store/kv/prefetch.h"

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
    uint32_t position = 0;  // among the streams of the query
};

void fields(auto& wire, ReadHeader& v) {
    wire(v.shard, v.offset, v.kind, v.tenant, v.limits.samples_max, v.limits.series_max, v.limits.memory_bytes_max,
         v.limits.wall_ms_max, v.limits.is_background, v.takes_warnings, v.query_id, v.position);
}

namespace {

constexpr const char* INCOMPLETE = "the result is incomplete: ";
constexpr size_t FIRST_PAGE_BYTES = 8 << 10;
constexpr size_t FIRST_AGGREGATE_PAGE_BYTES = 64 << 10;  // most results fit in the window, which frees their slot
constexpr size_t READ_PAGE_BYTES_MAX = 256 << 10;

std::atomic<uint32_t> next_query_number{0};

bool is_aggregation(ReadKind kind) {
    return kind == ReadKind::partial_query || kind == ReadKind::partial_range || kind == ReadKind::partial_series;
}

bool is_search(ReadKind kind) {
    return kind == ReadKind::lines || kind == ReadKind::line_extents || kind == ReadKind::traces;
}

/// Every node's first shard, then every node's second, so that no node waits for another one's results to be read.
void interleave_by_owner(std::vector<uint32_t>& shards, const ShardDirectory& directory) {
    std::map<cluster::NodeId, uint32_t> counts;
    std::map<uint32_t, uint32_t> rounds;
    for (const uint32_t shard : shards)
        if (const auto owner = directory.route(shard)) rounds[shard] = counts[owner->node]++;
    std::ranges::stable_sort(shards, {}, [&](uint32_t shard) { return rounds[shard]; });
}

const datapath::StoreComponent& store_of(ReadKind kind, datapath::DataPath& path) {
    if (kind < ReadKind::lines || kind == ReadKind::metric_changes || kind == ReadKind::series_census)
        return path.metrics();
    if (kind < ReadKind::trace || kind == ReadKind::log_changes) return path.logs();
    if (kind < ReadKind::blob || kind == ReadKind::trace_changes) return path.traces();
    return path.blobs();
}

}  // namespace

ItemWriter::ItemWriter(const ReadExchange::Served& served, const query::Context& context, ReadKind kind)
    : served_(served),
      context_(context),
      always_reports_usage_(is_aggregation(kind)),
      page_bytes_(is_aggregation(kind) ? FIRST_AGGREGATE_PAGE_BYTES : FIRST_PAGE_BYTES) {}

// Every page starts with the warnings and the usage so far, because its reader may not wait for another one.
Status ItemWriter::flush() {
    page_bytes_ = std::min(2 * page_bytes_, READ_PAGE_BYTES_MAX);
    const auto warnings = context_.warnings() ? context_.warnings()->peek() : std::vector<std::string>();
    if (page_.empty() && warnings.empty() && !always_reports_usage_) return {};
    return served_.write(to_wire(warnings, context_.series(), context_.samples()) + std::exchange(page_, {}));
}

ReadServer::ReadServer(const Clock& clock, const query::BudgetLimits& limits, FindDataPath find)
    : clock_(clock),
      client_memory_(limits.all_memory),
      background_memory_(query::background_limits(limits).all_memory),
      find_(std::move(find)),
      slots_(std::clamp(std::thread::hardware_concurrency(), 2U, 8U)) {}

Status ReadServer::serve(const ReadExchange::Served& served) {
    using Ticket = EvaluationSlots::Ticket;
    constexpr int64_t CATCH_UP_MS = 2'000;
    WireReader in(served.request);
    ReadHeader header;
    TRY(in.read(header));
    if (header.kind > ReadKind::series_census)
        return make_error(Code::invalid, "its node's version does not support this read");
    std::optional<Ticket> ticket;
    if (is_aggregation(header.kind))
        header.limits.admit_memory =
            std::bind_front(&Ticket::admit_memory, &ticket.emplace(slots_, header.query_id, header.position));
    const std::shared_ptr<datapath::DataPath> path = TRY(find_(header.shard, header.offset));
    const datapath::StoreComponent& store = store_of(header.kind, *path);
    if (header.shard == LOCAL_STORES)
        store.settle();
    else if (!store.topic_consumer().catch_up(CATCH_UP_MS))
        return make_error(Code::try_again, "{} is behind", store.name());

    header.limits.all_memory = header.limits.is_background ? background_memory_ : client_memory_;
    query::Context context(header.tenant, header.limits, clock_,
                           {served.cancelled, header.takes_warnings ? std::make_shared<Warnings>() : nullptr});
    const kv::ReadDeadline deadline([&context] { return context.check(); });
    if (ticket) TRY(ticket->take(Ticket::Hold::until_read, context));
    bool is_searching = is_search(header.kind);
    const auto resume_search = [&]() -> Status {
        if (!is_searching) return {};
        return ticket.emplace(slots_, header.query_id, header.position).take(Ticket::Hold::while_running, context);
    };
    TRY(resume_search());
    ReadExchange::Served paged = served;
    paged.write = [&](std::string page) -> Status {
        if (is_search(header.kind)) ticket.reset();  // the reader merges the streams, and may need another one first
        TRY(served.write(std::move(page)));
        return resume_search();
    };
    ItemWriter out(paged, context, header.kind);
    const ReadCall call{header.kind, in, *path, context, out, header.shard, clock_};
    TRY(header.kind < ReadKind::lines            ? serve_metric_read(call)
        : header.kind < ReadKind::trace          ? serve_log_read(call)
        : header.kind <= ReadKind::trace_blobs   ? serve_trace_read(call)
        : header.kind == ReadKind::series_census ? serve_series_census(call)
                                                 : serve_changes(call));
    is_searching = false;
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
    // A lookup would report a trace or blob as not found.
    const bool may_omit = !only && context.warnings() && context.warnings()->allows_partial_response();
    if (!ends.ok()) {
        // Peers that reach Kafka keep acknowledging data, and many clients ignore warnings.
        const auto peers = peers_with(KafkaReach::complete);
        const bool is_isolated = leader() != self && !directory.has_report_of(leader());
        if ((!peers.empty() || is_isolated) && !may_omit) return Error(Code::try_again, ends.error().message);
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
    const auto add = [&](uint32_t shard, int64_t offset) {
        header.shard = shard;
        header.offset = offset;
        header.position = static_cast<uint32_t>(out.size());
        out.push_back(std::make_unique<ShardStream>(*this, context, shard, to_wire(header) + arguments));
        if (may_omit) out.back()->allow_omission();
    };
    add(earlier_data(), (*ends)[ADOPTED_PARTITION]);
    std::vector<uint32_t> shards;
    for (uint32_t shard = 0; shard < shard_count; ++shard)
        if (only.value_or(shard) == shard) shards.push_back(shard);
    if (is_aggregation(kind)) interleave_by_owner(shards, directory);
    for (const uint32_t shard : shards)
        add(shard, (*ends)[shard]);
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
    } else if (const auto owner = reader_.directory.route(shard_); owner && owner->report.is_open) {
        server_ = owner->node;
        read_.emplace(reader_.exchange, server_, request_);
    }
}

bool ShardStream::has_moved() const {
    const auto next = reader_.directory.route(shard_);
    return next && next->report.is_open && (!read_ || next->node != server_);
}

Result<std::optional<std::string>> ShardStream::receive_page() {
    // Otherwise a partial response would wait for each shard of a frozen node in turn.
    const auto check = [this]() -> Status {
        if (may_be_omitted_ && !has_pages_ && shard_ != LOCAL_STORES && !reader_.directory.has_report_of(server_))
            return make_error(Code::unavailable, "its node does not respond");
        if (!has_pages_ && shard_ != LOCAL_STORES && !reader_.directory.is_responsive(server_) && has_moved())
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

Status ShardStream::read_page_header() {
    std::vector<std::string> warnings;
    TRY(in_.read(warnings, usage_.series, usage_.samples));
    for (const std::string& warning : warnings) {
        const std::string text =
            shard_ == LOCAL_STORES ? warning : fmt::format("shard {}: {}", shard_name(shard_), warning);
        if (!context_.warnings()->add(text)) return Error(Code::damaged, text);
    }
    return {};
}

Result<bool> ShardStream::load_page() {
    const auto omit = [this] {
        read_.reset();  // it would keep its slot
        return false;
    };
    // One request can make hundreds of reads, and only the first one waits for a shard.
    if (may_be_omitted_ && context_.warnings()->is_omitted(shard_)) return omit();
    Result<std::optional<std::string>> page = receive_page();
    for (int moves = 0; !page.ok() && page.error().code == Code::unavailable && !has_pages_;) {
        constexpr int MOVES_MAX = 3;
        TRY(context_.check());
        if (!has_moved() || ++moves > MOVES_MAX) {
            if (may_be_omitted_ || reader_.clock.monotonic_ms() >= retry_until_ms_) break;
            std::this_thread::sleep_for(std::chrono::milliseconds(50));
        }
        start();
        page = receive_page();
    }
    if (!page.ok()) {
        TRY(context_.check());
        const Code code = page.error().code;
        if (shard_ == LOCAL_STORES || (code != Code::unavailable && code != Code::try_again)) return page.take_error();
        // The shard itself is healthy, so it must not be omitted.
        if (query::is_pool_exhausted(page.error()) || ReadExchange::is_overload(page.error())) return page.take_error();
        const std::string text = fmt::format("shard {} is unavailable: {}", shard_name(shard_), page.error().message);
        if (may_be_omitted_ && context_.warnings()->add(INCOMPLETE + text) &&
            context_.warnings()->decide_omission(shard_, true))
            return omit();
        return Error(Code::try_again, text);
    }
    if (may_be_omitted_ && context_.warnings()->decide_omission(shard_, false)) return omit();
    context_.release_memory(std::exchange(charged_bytes_, 0));
    if (!*page) {
        std::string().swap(page_);
        return false;
    }
    has_pages_ = true;
    page_ = **std::move(page);
    in_ = WireReader(page_);
    TRY(read_page_header());
    shard_read_bytes_total.add(page_.size());
    context_.count_bytes_read(page_.size());
    // The inbox holds up to a window of further pages.
    const uint64_t bytes = page_.size() * (keeps_charges_ ? 1 : 1 + ReadExchange::WINDOW_PAGES);
    TRY(context_.charge_memory(bytes));
    if (!keeps_charges_) charged_bytes_ = bytes;
    return true;
}

}  // namespace belfry::shard
