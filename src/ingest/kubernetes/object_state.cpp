#include "ingest/kubernetes/object_state.h"

#include "base/ascii.h"
#include "base/number.h"
#include "base/rfc3339.h"
#include "base/utf8.h"
#include "ingest/kubernetes/field_path.h"

#include <algorithm>

namespace belfry::ingest::kubernetes {
namespace {

constexpr size_t STATUS_MESSAGE_BYTES_MAX = 300;
constexpr size_t EVENT_MESSAGE_BYTES_MAX = 4'096;  // events.k8s.io allows 1 kB, but the core API has no limit

std::optional<double> numeric_field(const JsonView& field) {
    const std::optional<std::string> text = field.as_string();
    if (!text) return field.as_double();
    if (const std::optional<int64_t> time_ms = parse_rfc3339_ms(*text)) return static_cast<double>(*time_ms) / 1e3;
    return parse_quantity(*text);
}

double counted_field(const JsonView& field) {
    if (field.is_array()) return static_cast<double>(field.size());
    return field.is_object() || field.as_bool().value_or(false) ? 1 : numeric_field(field).value_or(0);
}

std::string_view resource_unit(std::string_view name) {
    if (name == "cpu") return "core";
    const bool is_bytes = name == "memory" || name == "storage" || name == "ephemeral-storage" ||
                          name.starts_with("hugepages-") || name.starts_with("attachable-volumes-");
    return is_bytes ? "byte" : "integer";
}

/// Adds the samples of one row of the table to an ObjectState.
class StateRowReader {
  public:
    StateRowReader(const StateKind& kind, uint32_t row, ObjectState& out)
        : metric_(kind.metrics[row]), row_(row), out_(out) {}

    void read(const FieldReader& fields) {
        const JsonView field = fields.at(metric_.field);
        if (metric_.value == StateValue::owners) return add_owners(field);
        if (field.is_null() && metric_.value != StateValue::count) return;
        set_labels(fields);
        switch (metric_.value) {
            case StateValue::number: return add(numeric_field(field));
            case StateValue::count: return add(counted_field(field));
            case StateValue::states: return add_states(field.as_string().value_or(""));
            case StateValue::resources:
            case StateValue::quotas: return add_resources(field);
            case StateValue::node_roles: return add_roles(field);
            case StateValue::message: return add_message(fields.text(metric_.field), field.is_number());
            default: return add(1);
        }
    }

  private:
    void set_labels(const FieldReader& fields) {
        for (std::string_view rest = metric_.labels; !rest.empty();) {
            const std::string_view name = take_until(rest, '=');
            labels_.set(name, fields.text(take_until(rest, ' ')));
        }
    }

    void add(std::optional<double> value) {
        if (!value) return;
        out_.sample_labels += labels_.build().bytes();
        out_.samples.push_back({row_, static_cast<uint32_t>(out_.sample_labels.size()), *value});
    }

    void add_message(const std::string& state, bool is_exit_code) {
        const std::string text =
            is_exit_code ? "exit code " + state : abbreviate(labels_.get("message"), STATUS_MESSAGE_BYTES_MAX);
        labels_.set("message", text);
        if (state != metric_.argument && !text.empty()) add(1);
    }

    void add_owners(const JsonView& owners) {
        if (owners.size() == 0) add(1);
        for (const JsonView& owner : elements_of(owners)) {
            set_labels({owner, owner});
            add(1);
        }
    }

    void add_states(std::string_view current) {
        std::string_view rest = metric_.argument;
        for (const std::string_view label = take_until(rest, '='); !rest.empty();) {
            const std::string_view state = take_until(rest, ',');
            labels_.set(label, state);
            add(equals_ignoring_case(state, current) ? 1 : 0);
        }
    }

    void add_resources(const JsonView& list) {
        for (std::string& name : list.keys()) {
            const std::optional<double> value = numeric_field(list.get(name));
            if (metric_.value == StateValue::resources) {
                labels_.set("unit", resource_unit(name));
                for (const char separator : {'-', '.', '/'})
                    std::replace(name.begin(), name.end(), separator, '_');
            }
            labels_.set("resource", name);
            add(value);
        }
    }

    void add_roles(const JsonView& node_labels) {
        constexpr std::string_view prefix = "node-role.kubernetes.io/";
        for (const std::string& name : node_labels.keys()) {
            if (!name.starts_with(prefix)) continue;
            labels_.set("role", name.substr(prefix.size()));
            add(1);
        }
    }

    const StateMetric& metric_;
    const uint32_t row_;
    ObjectState& out_;
    model::LabelsBuilder labels_;
};

void read_state_samples(const StateKind& kind, const FieldReader& fields, ObjectState& out) {
    for (uint32_t row = 0; row < kind.metrics.size(); ++row) {
        StateRowReader reader(kind, row, out);
        if (kind.metrics[row].each.empty())
            reader.read(fields);
        else
            for (const JsonView& element : elements_of(fields.at(kind.metrics[row].each)))
                reader.read({fields.root, element});
    }
    out.samples.shrink_to_fit();
    out.sample_labels.shrink_to_fit();
}

void read_revision(Kind kind, const FieldReader& fields, ObjectState& out) {
    const bool is_replica_set = kind == Kind::replica_set;
    const std::string number =
        is_replica_set ? fields.at("metadata.annotations").string_or("deployment.kubernetes.io/revision", "")
                       : fields.text("revision");
    out.revision = parse_int(number).value_or(0);
    const JsonView pod = fields.at(is_replica_set ? "spec.template.spec" : "data.spec.template.spec");
    for (const JsonView& container : elements_of(pod.get("containers")))
        out.images.push_back(container.string_or("image", ""));
}

int64_t first_timestamp_ms(const FieldReader& fields, std::initializer_list<std::string_view> paths) {
    for (const std::string_view path : paths)
        if (const int64_t time_ms = parse_rfc3339_ms(fields.text(path)).value_or(0); time_ms > 0) return time_ms;
    return 0;
}

// Events that were created through events.k8s.io, such as the scheduler's, have `eventTime` and `series`.
ClusterEvent read_cluster_event(const FieldReader& fields) {
    return {.kind = fields.text("involvedObject.kind"),
            .name_space = fields.text("involvedObject.namespace"),
            .name = fields.text("involvedObject.name"),
            .reason = fields.text("reason"),
            .message = abbreviate(fields.text("message"), EVENT_MESSAGE_BYTES_MAX),
            .is_warning = equals_ignoring_case(fields.text("type"), "Warning"),
            .count = fields.at("series").int_or("count", fields.root.int_or("count", 1)),
            .first_ms = first_timestamp_ms(fields, {"firstTimestamp", "eventTime", "metadata.creationTimestamp"}),
            .last_ms = first_timestamp_ms(
                fields, {"series.lastObservedTime", "lastTimestamp", "eventTime", "metadata.creationTimestamp"})};
}

/// Appends the union of two canonical label sets that share no name.
void append_merged_labels(std::string& out, std::string_view left, std::string_view right) {
    while (!left.empty() && !right.empty()) {
        const model::Label a = *model::LabelsView(left).begin();
        const model::Label b = *model::LabelsView(right).begin();
        const bool is_left = a.name < b.name;
        std::string_view& source = is_left ? left : right;
        const std::string_view value = is_left ? a.value : b.value;
        const size_t bytes = static_cast<size_t>(value.data() - source.data()) + value.size();
        out += source.substr(0, bytes);
        source.remove_prefix(bytes);
    }
    out.append(left).append(right);
}

}  // namespace

std::string abbreviate(std::string_view text, size_t bytes_max) {
    if (text.size() <= bytes_max) return std::string(text);
    return std::string(text.substr(0, utf8_prefix(text.substr(0, bytes_max)))) + "…";
}

Object read_state(Kind kind, const JsonView& json) {
    const FieldReader fields{json, json};
    const JsonView controller = fields.at("metadata.ownerReferences[controller=true]");
    Object out{.name = fields.text("metadata.name"),
               .name_space = fields.text("metadata.namespace"),
               .uid = fields.text("metadata.uid"),
               .controller_kind = controller.string_or("kind", ""),
               .controller_name = controller.string_or("name", "")};
    if (kind == Kind::event) {
        out.detail = read_cluster_event(fields);
        return out;
    }
    ObjectState state{.created_ms = first_timestamp_ms(fields, {"metadata.creationTimestamp"}),
                      .node = fields.text("spec.nodeName")};
    if (const StateKind* table = find_state_kind(kind)) read_state_samples(*table, fields, state);
    if (kind == Kind::replica_set || kind == Kind::controller_revision) read_revision(kind, fields, state);
    out.detail = std::move(state);
    return out;
}

void visit_series(const StateKind& kind,
                  const Object& object,
                  const std::function<void(model::LabelsView, double value)>& visit) {
    const auto& state = std::get<ObjectState>(object.detail);
    model::LabelsBuilder builder;
    builder.set("job", STATE_JOB).set("namespace", object.name_space).set(kind.label, object.name);
    if (kind.kind == Kind::pod) builder.set("uid", object.uid);
    const model::Labels identity = builder.build();
    const std::string_view own = state.sample_labels;
    std::string bytes;
    uint32_t begin = 0;
    for (const ObjectState::Sample& sample : state.samples) {
        bytes.clear();
        // The metric name sorts first, and each size fits a varint of one byte.
        for (const std::string_view text : {model::METRIC_NAME, kind.metrics[sample.row].name})
            bytes.append(1, static_cast<char>(text.size())).append(text);
        append_merged_labels(bytes, identity.bytes(), own.substr(begin, sample.labels_end - begin));
        begin = sample.labels_end;
        visit(model::LabelsView(bytes), sample.value);
    }
}

std::shared_ptr<const Object> only_messages(const StateKind& kind, const Object& object) {
    const auto& state = std::get<ObjectState>(object.detail);
    ObjectState kept;
    uint32_t begin = 0;
    for (const ObjectState::Sample& sample : state.samples) {
        if (kind.metrics[sample.row].value == StateValue::message) {
            kept.sample_labels.append(state.sample_labels, begin, sample.labels_end - begin);
            kept.samples.push_back({sample.row, static_cast<uint32_t>(kept.sample_labels.size()), sample.value});
        }
        begin = sample.labels_end;
    }
    if (kept.samples.empty()) return nullptr;
    auto out = std::make_shared<Object>(object);
    out->detail = std::move(kept);
    return out;
}

bool has_only_state_labels(const StateKind& kind, const StateMetric& metric, model::LabelsView labels) {
    const std::string known = fmt::format(" __name__= job= namespace= uid= resource= unit= role= {}= {} {}", kind.label,
                                          metric.labels, metric.argument);
    for (const model::Label& label : labels)
        if (known.find(fmt::format(" {}=", label.name)) == std::string::npos) return false;
    return true;
}

}  // namespace belfry::ingest::kubernetes
