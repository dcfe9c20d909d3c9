// Collects request rates, errors, latency and the call graph from metrics, which needs no stored spans.

#include "base/hash.h"
#include "insight/collector.h"
#include "insight/service_metric_changes.h"

#include <algorithm>
#include <unordered_map>

namespace belfry::insight {
namespace {

/// Sums the series of one family by callee.
class RequestFamilyReader {
  public:
    struct Callee {
        RequestRates rates;
        std::string label;                               // that names it
        std::vector<model::Labels> senders;              // the identifying labels of its series
        std::map<model::EntityRef, WindowTotals> calls;  // by caller
    };

    RequestFamilyReader(const CollectorInput& input, const RequestFamily& family) : input_(input), family_(family) {}

    Status read(query::Context& context) {
        using Add = void (RequestFamilyReader::*)(const Sender&, model::LabelsView, model::SampleColumns&) const;
        const auto read_with = [&](const MetricSelector& selector, Add add) -> Status {
            if (selector.name.empty()) return {};
            return read_metric(input_, context, selector, [&](model::LabelsView labels, model::SampleColumns& samples) {
                if (const Sender& sender = sender_of(labels); sender.callee != nullptr)
                    (this->*add)(sender, labels, samples);
            });
        };
        TRY(read_with(family_.count, &RequestFamilyReader::add_count));
        TRY(read_with(family_.failures, &RequestFamilyReader::add_failures));
        TRY(read_with(family_.duration_sum, &RequestFamilyReader::add_duration));
        return read_with(family_.distribution, &RequestFamilyReader::add_distribution);
    }

    [[nodiscard]] const std::map<model::EntityRef, Callee>& callees() const { return callees_; }

    /// Selects the callee by name, and excludes its namesakes in other namespaces and environments.
    [[nodiscard]] std::string matchers_of(const model::EntityRef& ref, const Callee& callee) const {
        std::set<std::string> matchers{promql_matcher(callee.label, "=", callee.senders.front().get(callee.label))};
        for (const model::Label& label : callee.senders.front().view())
            if (label.value == ref.environment && is_shared(label, callee.senders))
                matchers.insert(promql_matcher(label.name, "=", label.value));
        for (auto other = callees_.lower_bound({ref.type, ref.name, "", ""});
             other != callees_.end() && other->first.name == ref.name; ++other) {
            if (other->first == ref) continue;
            for (const model::Labels& foreign : other->second.senders)
                matchers.insert(excluding_matcher(callee.senders, foreign));
        }
        MetricSelector out;
        for (const std::string& matcher : matchers)
            out = out.with(matcher);
        return out.matchers;
    }

  private:
    struct Sender {
        Callee* callee = nullptr;
        WindowTotals* calls = nullptr;
    };

    static bool is_shared(const model::Label& label, const std::vector<model::Labels>& own) {
        return std::ranges::all_of(own, [&](const model::Labels& one) { return one.get(label.name) == label.value; });
    }

    static std::string excluding_matcher(const std::vector<model::Labels>& own, const model::Labels& foreign) {
        for (const model::Label& label : own.front().view())
            if (foreign.get(label.name) != label.value && is_shared(label, own))
                return promql_matcher(label.name, "=", label.value);
        for (const model::Label& label : foreign.view())
            if (std::ranges::none_of(own, [&](const model::Labels& one) { return one.get(label.name) == label.value; }))
                return promql_matcher(label.name, "!=", label.value);
        return "";
    }

    const Sender& sender_of(model::LabelsView labels) {
        identifying_.clear();
        uint64_t hash = 0;
        for (const model::Label& label : labels) {
            if (!identifies_request_end(label.name, family_.side)) continue;
            identifying_.push_back(label);
            hash = hash64(label.value, hash64(label.name, hash));
        }
        const auto [entry, is_new] = senders_.try_emplace(hash);
        if (!is_new) return entry->second;
        const RequestEnds ends = request_ends(input_.entities.graph, labels, family_.side);
        if (!ends.callee) return entry->second;
        Callee& callee = callees_[*ends.callee];
        if (callee.senders.empty()) callee.label = ends.callee_label;
        callee.senders.push_back(model::Labels::from(identifying_));
        return entry->second = {&callee, ends.caller ? &callee.calls[*ends.caller] : nullptr};
    }

    void add_count(const Sender& sender, model::LabelsView labels, model::SampleColumns& samples) const {
        const Timeline rate = resample(samples, true, input_.windows);
        RequestRates& rates = sender.callee->rates;
        rates.operations[times_requests() ? operation_hash(labels) : 0].count.add(rate);
        if (std::string matcher = failure_matcher(labels); !matcher.empty() && family_.failures.name.empty()) {
            rates.failures.add(rate);
            rates.failure_matchers.insert(std::move(matcher));
        }
        if (sender.calls == nullptr) return;
        const WindowTotals totals = integrate(rate, input_.windows);
        sender.calls->baseline += totals.baseline;
        sender.calls->incident += totals.incident;
    }

    void add_failures(const Sender& sender, model::LabelsView, model::SampleColumns& samples) const {
        sender.callee->rates.failures.add(resample(samples, true, input_.windows));
    }

    void add_duration(const Sender& sender, model::LabelsView labels, model::SampleColumns& samples) const {
        sender.callee->rates.operations[operation_hash(labels)].duration.add(resample(samples, true, input_.windows));
    }

    void add_distribution(const Sender& sender, model::LabelsView labels, model::SampleColumns& samples) const {
        if (samples.histograms.empty()) {
            if (const std::string quantile(labels.get("quantile")); !quantile.empty())
                sender.callee->rates.quantiles[quantile].keep_larger(resample(samples, false, input_.windows));
            return;
        }
        const auto extract = [&samples](double model::Histogram::*field) {
            for (size_t i = 0; i < samples.size(); ++i)
                if (samples.histograms[i] && !model::is_stale(samples.values[i]))
                    samples.values[i] = (*samples.histograms[i]).*field;
        };
        extract(&model::Histogram::sum);
        add_duration(sender, labels, samples);
        extract(&model::Histogram::count);
        add_count(sender, labels, samples);
    }

    [[nodiscard]] bool times_requests() const {
        return !family_.duration_sum.name.empty() || family_.count.name.empty();
    }

    const CollectorInput& input_;
    const RequestFamily& family_;
    std::map<model::EntityRef, Callee> callees_;
    std::unordered_map<uint64_t, Sender> senders_;
    std::vector<model::Label> identifying_;
};

/// Several families can describe the same requests, so each call and each kind of finding is kept once.
class RequestFindings {
  public:
    explicit RequestFindings(Findings& out) : out_(out) {}

    void add(Finding finding) {
        const auto [entry, is_new] = indexes_.try_emplace({finding.entity, finding.kind}, out_.all.size());
        if (is_new)
            out_.all.push_back(std::move(finding));
        else if (finding.strength > out_.all[entry->second].strength)
            out_.all[entry->second] = std::move(finding);
    }

    void add(Call call) {
        if (call.caller != call.callee && edges_.emplace(call.caller, call.callee).second)
            out_.calls.push_back(std::move(call));
    }

  private:
    Findings& out_;
    std::map<std::pair<model::EntityRef, FindingKind>, size_t> indexes_;
    std::set<std::pair<model::EntityRef, model::EntityRef>> edges_;
};

}  // namespace

Status collect_service_metrics(const CollectorInput& input, query::Context& context, Findings& out) {
    RequestFindings findings(out);
    std::set<model::EntityRef> self_reporting;  // the view of their callers would include the callers' own problems
    for (const RequestFamily& family : find_request_families(TRY(list_metric_names(input, context)))) {
        RequestFamilyReader reader(input, family);
        TRY(reader.read(context));
        for (const auto& [ref, callee] : reader.callees()) {
            for (const auto& [caller, totals] : callee.calls)
                findings.add(Call{caller, ref, totals.baseline, totals.incident});
            if (family.side == RequestSide::server)
                self_reporting.insert(ref);
            else if (self_reporting.contains(ref))
                continue;
            const std::string matchers = reader.matchers_of(ref, callee);
            for (Finding& finding : find_request_changes(ref, callee.rates, family, matchers, input.windows))
                findings.add(std::move(finding));
        }
    }
    if (self_reporting.empty() && out.calls.empty())
        out.not_examined.push_back({"metrics", "No service reported request metrics in this time range"});
    return {};
}

}  // namespace belfry::insight
