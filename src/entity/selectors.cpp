#include "entity/selectors.h"

#include "model/kubernetes_identity.h"
#include "model/peer_attributes.h"
#include "query/literal.h"

#include <algorithm>
#include <initializer_list>
#include <string_view>
#include <utility>

namespace belfry::entity {
namespace {

using Field = model::EntityField;
using model::EntityType;
using LabelSets = std::vector<model::LabelsView>;
using LabelValues = std::set<std::string_view>;
using Terms = std::vector<std::string>;

std::string term(std::string_view name, std::string_view op, std::string_view value) {
    std::string out = std::string(name).append(op);
    query::append_quoted(out, value);
    return out;
}

std::string join_terms(const Terms& terms, std::string_view separator) {
    std::string out;
    for (const std::string& one : terms)
        out.append(out.empty() ? std::string_view() : separator).append(one);
    return out;
}

std::string in_braces(const Terms& terms) {
    return "{" + join_terms(terms, ", ") + "}";
}

std::string any_term(const Terms& terms) {
    return terms.size() == 1 ? terms.front() : "(" + join_terms(terms, " || ") + ")";
}

void add_once(Terms& terms, std::string text) {
    if (std::ranges::find(terms, text) == terms.end()) terms.push_back(std::move(text));
}

std::string regex_of(const LabelValues& values) {
    std::string out;
    for (const std::string_view value : values) {
        for (const char c : value) {
            if (std::string_view("\\^$.*+?()[]{}|").find(c) != std::string_view::npos) out += '\\';
            out += c;
        }
        out += '|';
    }
    if (!out.empty()) out.pop_back();
    return out;
}

std::string one_of(std::string_view name, const LabelValues& values) {
    return values.size() == 1 ? term(name, "=", *values.begin()) : term(name, "=~", regex_of(values));
}

std::string any_port(std::string_view name, const LabelValues& hosts) {
    return term(name, "=~", (hosts.size() == 1 ? regex_of(hosts) : "(" + regex_of(hosts) + ")") + "(:[0-9]+)?");
}

LabelValues label_values_in(const LabelSets& sets, std::string_view name) {
    LabelValues out;
    for (const model::LabelsView labels : sets)
        out.insert(labels.get(name));
    return out;
}

/// Matchers that accept all of `own`: one for `key`, and one for each label of `fields` that rejects some of `foreign`.
/// What they still accept remains in `foreign`.
Terms separate(std::string_view key, std::initializer_list<Field> fields, const LabelSets& own, LabelSets& foreign) {
    Terms out;
    const auto narrow_by = [&](std::string_view name) {
        LabelValues values = label_values_in(own, name);
        const size_t rejected =
            std::erase_if(foreign, [&](model::LabelsView labels) { return !values.contains(labels.get(name)); });
        if (out.empty() || rejected > 0) return out.push_back(one_of(name, values));
        // A saved query must also exclude an environment that appears later.
        values.emplace();
        if (values.size() > 1 && model::entity_field_of(name) == Field::environment)
            out.push_back(one_of(name, values));
    };
    narrow_by(key);
    for (const Field field : fields)
        for (const std::string_view name : model::aliases_of(field))
            if (!foreign.empty() || field == Field::environment) narrow_by(name);
    return out;
}

/// Stable labels come first.
Terms separate(std::string_view key, const LabelSets& own, LabelSets& foreign) {
    return separate(key,
                    {Field::environment, Field::service_namespace, Field::k8s_namespace, Field::job, Field::workload,
                     Field::host, Field::pod, Field::instance},
                    own, foreign);
}

class SelectorBuilder {
  public:
    SelectorBuilder(const Graph& graph, const std::set<std::string>& resource_keys, const Entity& entity)
        : resource_keys_(resource_keys),
          entity_(entity),
          ref_(entity.ref),
          others_(graph.named(ref_.type, ref_.name)),
          names_(entity.aliases) {
        std::erase(others_, &entity);
        names_.insert(ref_.name);
    }

    [[nodiscard]] Selectors of_service() const {
        Selectors out;
        // Service metrics have the identity of their own signal, which can be less complete than the entity's.
        LabelValues spaces = {ref_.name_space};
        LabelValues environments = {ref_.environment};
        if (others_.empty() && !entity_.has(Origin::spans)) {
            spaces.merge(label_values_in(own(Origin::capture), model::ENTITY_NAMESPACE_LABEL));
            environments.merge(label_values_in(own(Origin::capture), model::ENTITY_ENVIRONMENT_LABEL));
        }
        out.service_metrics =
            in_braces({one_of(model::ENTITY_SERVICE_LABEL, names_), one_of(model::ENTITY_NAMESPACE_LABEL, spaces),
                       one_of(model::ENTITY_ENVIRONMENT_LABEL, environments)});
        for (const Origin origin : {Origin::otlp_metrics, Origin::target, Origin::job})
            add_job_selectors(origin, out.metrics);
        add_once(out.metrics, others_.empty() ? in_braces({one_of("service", names_)}) : out.service_metrics);
        out.logs = service_logs();
        out.traces = ref_.type == EntityType::service ? service_spans() : calls_to_dependency();
        out.capture[std::string(model::to_string(ref_.type))] = ref_.name;
        if (differs(&model::EntityRef::name_space)) out.capture["service_namespace"] = ref_.name_space;
        if (ref_.type == EntityType::service && differs(&model::EntityRef::environment))
            out.capture["environment"] = ref_.environment;
        return out;
    }

    [[nodiscard]] Selectors of_host() const {
        Selectors out;
        out.metrics = {in_braces({any_port("instance", names_)})};
        for (const Origin origin : {Origin::infrastructure, Origin::target})
            for (const model::LabelsView labels : own(origin))
                if (const model::Label host = model::identify(labels).source(Field::host);
                    !host.value.empty() && labels.get("pod").empty())
                    add_once(out.metrics,
                             in_braces({term(labels.get("kind") == "Node" ? "node" : host.name, "=", host.value)}));
        out.logs = place_logs({Field::host});
        Terms spans;
        for (const std::string_view name : names_)
            spans.push_back(resource_is({Field::host}, name));
        out.traces = any_term(spans);
        out.capture["node"] = ref_.name;
        return out;
    }

    /// A container, pod or workload.
    [[nodiscard]] Selectors of_place() const {
        Selectors out;
        const model::Labels labels = ref_.labels();
        std::vector<Field> fields;
        Terms matchers;
        Terms spans;
        for (const model::Label& label : labels.view()) {
            fields.push_back(model::entity_field_of(label.name).value_or(Field::pod));
            matchers.push_back(term(label.name, "=", label.value));
            spans.push_back(resource_is({fields.back()}, label.value));
        }
        out.traces = join_terms(spans, " && ");
        if (ref_.type == EntityType::container) out.capture["container"] = ref_.name;
        if (ref_.type == EntityType::workload) {
            matchers = {term("namespace", "=", ref_.name_space),
                        one_of("pod", related(Relation::runs, EntityType::pod))};
            out.capture["deployment"] = ref_.name_space + "/" + ref_.name;
        } else if (labels.get("pod").empty()) {  // as cAdvisor labels a container outside Kubernetes
            matchers = {term("name", "=", ref_.name)};
            if (!ref_.name_space.empty()) {
                matchers.push_back(any_port("instance", related(Relation::runs_on, EntityType::host)));
                out.capture["node"] = ref_.name_space;
            }
        } else {
            out.capture["pod"] = std::string(labels.get("namespace")).append("/").append(labels.get("pod"));
        }
        out.metrics = {in_braces(matchers)};
        for (const model::WorkloadKind& kind : model::WORKLOAD_KINDS)
            if (kind.name == entity_.kind)
                out.metrics.push_back(
                    in_braces({term("namespace", "=", ref_.name_space), term(kind.label, "=", ref_.name)}));
        out.logs = place_logs(fields);
        return out;
    }

  private:
    static LabelSets label_sets(const std::vector<const Entity*>& entities, Origin origin) {
        LabelSets out;
        for (const Entity* entity : entities)
            for (const Observation* observation : entity->observations)
                if (observation->origin == origin) out.push_back(observation->labels());
        return out;
    }

    [[nodiscard]] LabelSets own(Origin origin) const { return label_sets({&entity_}, origin); }

    [[nodiscard]] bool differs(std::string model::EntityRef::*part) const {
        return std::ranges::any_of(others_, [&](const Entity* other) { return other->ref.*part != ref_.*part; });
    }

    /// Their names and aliases. Never empty, because an empty matcher would select unrelated data.
    [[nodiscard]] LabelValues related(Relation wanted, EntityType type) const {
        LabelValues out;
        for (const auto& [relation, other] : entity_.relations) {
            if (relation != wanted || other->ref.type != type) continue;
            out.insert(other->ref.name);
            out.insert(other->aliases.begin(), other->aliases.end());
        }
        if (out.empty()) out.insert(type == EntityType::host ? ref_.name_space : ref_.name);
        return out;
    }

    void add_job_selectors(Origin origin, Terms& out) const {
        std::map<std::string_view, LabelSets> by_key;
        for (const model::LabelsView labels : own(origin)) {
            const std::string_view service_label = model::identify(labels).source(Field::service).name;
            const std::string_view key = origin == Origin::target && !service_label.empty() ? service_label : "job";
            if (!labels.get(key).empty()) by_key[key].push_back(labels);
        }
        for (const auto& [key, sets] : by_key) {
            LabelSets foreign = label_sets(others_, Origin::target);
            for (const model::LabelsView labels : label_sets(others_, Origin::otlp_metrics))
                foreign.push_back(labels);
            // Of the labels of target_info, other OTLP metrics have only the job and the instance.
            add_once(out, in_braces(origin == Origin::otlp_metrics ? separate(key, {Field::instance}, sets, foreign)
                                                                   : separate(key, sets, foreign)));
        }
    }

    [[nodiscard]] std::string service_logs() const {
        const model::Labels expected = {{"service_name", ref_.name},
                                        {"service_namespace", ref_.name_space},
                                        {"deployment_environment_name", ref_.environment}};
        LabelSets streams = own(Origin::logs);
        if (streams.empty()) streams.push_back(expected.view());
        LabelSets foreign = label_sets(others_, Origin::logs);
        std::string out = in_braces(separate("service_name", streams, foreign));
        // A stream selector cannot express every union, so label filters exclude the rest.
        LabelValues names;
        for (const model::LabelsView labels : streams)
            for (const model::Label& label : labels)
                names.insert(label.name);
        for (const model::LabelsView labels : foreign) {
            Terms differences;
            for (const std::string_view name : names)
                differences.push_back(term(name, "!=", labels.get(name)));
            out += " | " + join_terms(differences, " or ");
        }
        return out;
    }

    /// Senders name a host or pod with different labels, and only a label filter can combine those.
    [[nodiscard]] std::string place_logs(const std::vector<Field>& fields) const {
        const model::Labels canonical = ref_.labels();
        std::vector<const Entity*> senders = {&entity_};
        for (const auto& [relation, other] : entity_.relations)
            if (ref_.type == EntityType::workload && other->ref.type == EntityType::pod) senders.push_back(other);
        LabelSets streams = label_sets(senders, Origin::logs);
        const LabelValues services = label_values_in(streams, "service_name");
        if (streams.empty()) streams.push_back(canonical.view());
        std::set<Terms> shapes;
        for (const model::LabelsView labels : streams) {
            const model::EntityIdentity identity = model::identify(labels);
            Terms shape;
            for (const Field field : fields) {
                const Field substitute = field == Field::workload ? Field::pod : Field::instance;
                const model::Label& label = identity.source(identity.get(field).empty() ? substitute : field);
                if (!label.value.empty()) shape.push_back(term(label.name, "=", label.value));
            }
            shapes.insert(std::move(shape));
        }
        if (shapes.size() == 1) return in_braces(*shapes.begin());
        Terms filters;
        for (const Terms& shape : shapes)
            filters.push_back(shape.size() == 1 ? shape.front() : "(" + join_terms(shape, " and ") + ")");
        return in_braces({one_of("service_name", services)}) + " | " + join_terms(filters, " or ");
    }

    /// The first attribute of `fields` that a resource has must equal `value`. For "", it must have none of them.
    [[nodiscard]] std::string resource_is(std::initializer_list<Field> fields, std::string_view value) const {
        Terms keys;
        for (const Field field : fields)
            for (const std::string_view alias : model::aliases_of(field))
                for (const std::string& key : resource_keys_)
                    if (field != Field::service && dotted(key) == dotted(alias)) keys.push_back("resource." + key);
        if (keys.empty()) keys.push_back("resource." + dotted(model::aliases_of(*fields.begin()).front()));
        Terms absent;
        Terms alternatives;
        for (const std::string& key : keys) {
            const std::string equal = term(key, " = ", value);
            alternatives.push_back(absent.empty() ? equal : "(" + join_terms(absent, " && ") + " && " + equal + ")");
            absent.push_back(key + " = nil");
        }
        return value.empty() ? join_terms(absent, " && ") : any_term(alternatives);
    }

    static std::string dotted(std::string_view name) {
        std::string out(name);
        std::replace(out.begin(), out.end(), '_', '.');
        return out;
    }

    [[nodiscard]] std::string service_spans() const {
        std::string out = resource_is({Field::service}, ref_.name);
        if (!ref_.name_space.empty() || differs(&model::EntityRef::name_space))
            out += " && " + resource_is({Field::service_namespace, Field::k8s_namespace}, ref_.name_space);
        if (!ref_.environment.empty() || differs(&model::EntityRef::environment))
            out += " && " + resource_is({Field::environment}, ref_.environment);
        return out;
    }

    [[nodiscard]] std::string calls_to_dependency() const {
        Terms peers;
        for (const std::string_view key : model::PEER_ATTRIBUTES)
            peers.push_back(one_of("span." + std::string(key), names_));
        for (const char* key : {"span.url.full", "span.http.url"})
            peers.push_back(term(key, "=~", "[a-z]+://(" + regex_of(names_) + ")([:/?].*)?"));
        std::string out = "kind != server && " + any_term(peers);
        if (!ref_.environment.empty() && differs(&model::EntityRef::environment))
            out += " && " + resource_is({Field::environment}, ref_.environment);
        return out;
    }

    const std::set<std::string>& resource_keys_;
    const Entity& entity_;
    const model::EntityRef& ref_;
    std::vector<const Entity*> others_;  // of the same type and name
    LabelValues names_;                  // with the aliases
};

}  // namespace

Selectors selectors_of(const Graph& graph, const std::set<std::string>& resource_keys, const Entity& entity) {
    const SelectorBuilder builder(graph, resource_keys, entity);
    switch (entity.ref.type) {
        case EntityType::service:
        case EntityType::dependency: return builder.of_service();
        case EntityType::host: return builder.of_host();
        default: return builder.of_place();
    }
}

}  // namespace belfry::entity
