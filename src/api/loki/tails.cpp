#include "api/loki/tails.h"

#include "api/loki/stats.h"

#include <pthread.h>

namespace belfry::loki {
namespace {

constexpr size_t LINE_OVERHEAD_BYTES = 128;

size_t bytes_of(const LineJson& line) {
    return line.labels.size() + line.value.size() + LINE_OVERHEAD_BYTES;
}

size_t bytes_of(const model::LogLines& lines) {
    size_t bytes = 0;
    for (const model::LogLines::Stream& stream : lines.streams)
        bytes += sizeof(stream) + stream.labels.size();
    for (const model::LogLines::Line& line : lines.lines)
        bytes += sizeof(line) + line.text.size();
    for (const model::Label& label : lines.metadata)
        bytes += sizeof(label) + label.name.size() + label.value.size();
    return bytes;
}

bool matches(const model::Matchers& matchers, model::LabelsView stream) {
    return std::all_of(matchers.begin(), matchers.end(),
                       [&](const model::Matcher& m) { return m.matches(stream.get(m.name())); });
}

}  // namespace

Result<std::shared_ptr<Tail>> Tail::make(TailWish wish, std::shared_ptr<http::WebSocket> socket) {
    // the steps refer to the stages, which lie on the heap and stay there when the query moves
    logql::Pipeline pipeline = TRY(logql::Pipeline::make(wish.query.lines()->stages));
    return std::shared_ptr<Tail>(new Tail(std::move(wish), std::move(pipeline), std::move(socket)));
}

void Tail::begin(const std::vector<LineJson>& earlier) {
    LineStreams streams(wish_.categorized);
    const std::lock_guard lock(mutex_);
    for (const LineJson& line : earlier) {
        streams.add(line);
        ++earlier_[line.labels + line.value];
    }
    if (!earlier.empty()) {
        std::string frame = "{\"streams\":";
        streams.append(frame);
        if (!socket_->send(frame += '}')) lines_dropped.add(earlier.size());
    }
    began_ = true;
}

bool Tail::is_earlier(const LineJson& line) {
    const std::lock_guard lock(mutex_);
    if (earlier_.empty()) return false;
    const auto found = earlier_.find(line.labels + line.value);
    if (found == earlier_.end()) return false;
    if (--found->second == 0) earlier_.erase(found);
    return true;
}

void Tail::drop(const std::string& labels, int64_t time_ns) {
    lines_dropped.add();
    if (const auto known = dropped_.find(labels); known != dropped_.end())
        known->second = std::max(known->second, time_ns);
    else if (dropped_.size() < DROPPED_MAX)
        dropped_.emplace(labels, time_ns);
}

void Tail::miss(int64_t time_ns) {
    drop("{}", time_ns);
}

void Tail::take(const model::LogLines& lines, int64_t now_ms) {
    const logql::LineQuery& query = *wish_.query.lines();
    for (const model::LogLines::Stream& stream : lines.streams) {
        const model::LabelsView labels(stream.labels);
        if (!matches(query.streams, labels)) continue;
        for (const model::LogLines::Line& line : lines.lines_of(stream)) {
            entry_.begin({labels, line.time_ns, line.text, lines.metadata_of(line)});
            if (!pipeline_.run(entry_)) continue;
            Held held{.due_ms = now_ms + wish_.delay_ms, .time_ns = line.time_ns, .line = {}};
            writer_.write(entry_, held.line);
            if (held_bytes_ + bytes_of(held.line) > HELD_BYTES_MAX) {
                drop(held.line.labels, line.time_ns);
                continue;
            }
            held_bytes_ += bytes_of(held.line);
            held_.push_back(std::move(held));
        }
    }
}

void Tail::send(int64_t now_ms) {
    {
        const std::lock_guard lock(mutex_);
        if (!began_) return;
        if (began_ms_ == 0) began_ms_ = now_ms;
        if (now_ms - began_ms_ > EARLIER_MS) earlier_.clear();
    }
    const auto waits =
        std::stable_partition(held_.begin(), held_.end(), [&](const Held& held) { return held.due_ms <= now_ms; });
    std::stable_sort(held_.begin(), waits, [](const Held& a, const Held& b) { return a.time_ns < b.time_ns; });
    auto next = held_.begin();
    while (next != waits || !dropped_.empty()) {
        LineStreams streams(wish_.categorized);
        const auto first = next;
        size_t bytes = 0;
        for (; next != waits && bytes < FRAME_BYTES; ++next) {
            held_bytes_ -= bytes_of(next->line);
            if (is_earlier(next->line)) continue;
            bytes += next->line.value.size();
            streams.add(next->line);
        }
        if (streams.lines() == 0 && dropped_.empty()) continue;
        std::string frame = "{\"streams\":";
        streams.append(frame);
        if (!dropped_.empty()) {
            frame += ",\"dropped_entries\":[";
            for (const auto& [labels, time_ns] : dropped_)
                frame += fmt::format("{}{{\"labels\":{},\"timestamp\":\"{}\"}}", frame.back() == '[' ? "" : ",", labels,
                                     time_ns);
            frame += ']';
        }
        if (socket_->send(frame += '}')) {
            dropped_.clear();
            continue;
        }
        for (auto lost = first; lost != next; ++lost)
            drop(lost->line.labels, lost->time_ns);
        if (next == waits) break;  // told with the next lines that go out
    }
    held_.erase(held_.begin(), waits);
}

Tails::Tails(const Clock& clock) : clock_(clock) {
    thread_ = std::thread([this] {
        ::pthread_setname_np(::pthread_self(), "log-tails");
        run();
    });
}

Status Tails::add(std::shared_ptr<Tail> tail) {
    if (subscribe_) TRY(subscribe_(tail));
    const std::lock_guard lock(mutex_);
    std::erase_if(tails_, [](const auto& one) { return !one->open(); });
    if (tails_.size() >= TAILS_MAX)
        return make_error(Code::exhausted, "max concurrent tail requests limit exceeded, count > limit ({} > {})",
                          tails_.size() + 1, TAILS_MAX);
    tails_.push_back(std::move(tail));
    count_ = tails_.size();
    (void)enqueue(std::make_shared<const model::LogLines>());  // wakes the thread, which waits without any tail
    return {};
}

bool Tails::enqueue(const std::shared_ptr<const model::LogLines>& lines) {
    const size_t bytes = bytes_of(*lines);
    const size_t queued_bytes = queued_bytes_.fetch_add(bytes);
    const bool fits = queued_bytes == 0 || queued_bytes + bytes <= QUEUED_BYTES_MAX;
    if (fits && batches_.try_push({lines, bytes})) return true;
    queued_bytes_ -= bytes;
    return false;
}

void Tails::put(const std::shared_ptr<const model::LogLines>& lines) {
    if (count_ == 0 || lines->lines.empty() || enqueue(lines)) return;
    miss(lines->tenant, lines->lines.back().time_ns);
}

void Tails::miss(const std::string& tenant, int64_t time_ns) {
    const std::lock_guard lock(mutex_);
    int64_t& last_ns = missed_[tenant];
    last_ns = std::max(last_ns, time_ns);
}

void Tails::run() {
    int64_t sent_ms = clock_.monotonic_ms();
    while (!batches_.closed()) {
        const auto next = count_ == 0 ? batches_.pop() : batches_.pop_for(TURN_MS);
        if (next) queued_bytes_ -= next->bytes;
        const int64_t now_ms = clock_.monotonic_ms();
        std::vector<std::shared_ptr<Tail>> tails;
        std::map<std::string, int64_t> missed;
        {
            const std::lock_guard lock(mutex_);
            std::erase_if(tails_, [](const auto& one) { return !one->open(); });
            count_ = tails_.size();
            tails_open.set(static_cast<double>(tails_.size()));
            tails = tails_;
            missed.swap(missed_);
        }
        const bool sends = !next || now_ms - sent_ms >= TURN_MS;
        if (sends) sent_ms = now_ms;
        for (const auto& tail : tails) {
            if (const auto lost = missed.find(tail->tenant()); lost != missed.end()) tail->miss(lost->second);
            if (next && next->lines->tenant == tail->tenant()) tail->take(*next->lines, now_ms);
            if (sends) tail->send(now_ms);
        }
    }
}

void Tails::stop() {
    batches_.close();
    if (thread_.joinable()) thread_.join();
}

}  // namespace belfry::loki
