// How topics are kept.
#include "kafka/service.h"
#include "kafka/topic_settings.h"

namespace belfry::kafka {
namespace {

constexpr int8_t TOPIC_RESOURCE = 2;
constexpr int8_t BROKER_RESOURCE = 4;

enum class Operation : int8_t { set, remove, append, subtract };

std::string describe_overrides(const TopicInfo& topic) {
    std::string out = fmt::format("topic {}:{}", topic.name, topic.settings.empty() ? " default settings" : "");
    for (const auto& [name, value] : topic.settings)
        out += fmt::format(" {}={}", name, value);
    return out;
}

/// Belfry's configuration under Kafka's names. Some clients read these defaults before they create a topic.
std::vector<TopicSetting> broker_settings(const KafkaConfig& config) {
    const auto setting = [](std::string name, SettingType type, const auto& value) {
        return TopicSetting{std::move(name), fmt::format("{}", value), true, type};
    };
    return {setting("auto.create.topics.enable", SettingType::boolean, config.makes_topics),
            setting("default.replication.factor", SettingType::int32, 1),
            setting("log.cleanup.policy", SettingType::list, "delete"),
            setting("log.retention.ms", SettingType::int64, config.retention_ms),
            setting("message.max.bytes", SettingType::int32, config.record_bytes_max),
            setting("num.partitions", SettingType::int32, config.partitions),
            setting("offsets.retention.minutes", SettingType::int32, config.offsets_retention_ms / 60'000)};
}

}  // namespace

void answer_describe_configs(Service& service, Call& call) {
    RequestReader& in = call.in;
    struct Resource {
        int8_t type = 0;
        std::string_view name;
        std::vector<std::string_view> keys;
    };
    std::vector<Resource> resources;
    in.each([&] {
        Resource& r = resources.emplace_back();
        r.type = in.i8();
        r.name = in.text();
        in.each([&] { r.keys.push_back(in.text()); });
        in.end_struct();
    });
    if (!in.ok()) return;
    ResponseWriter& out = call.out;
    out.i32(0).begin_list(resources.size());
    for (const Resource& r : resources) {
        const bool may_look = call.client.rights.reads || call.client.rights.writes;
        const TopicPtr topic =
            r.type == TOPIC_RESOURCE && may_look ? service.broker.find(call.client.rights.tenant, r.name) : nullptr;
        const bool known = topic || r.type == BROKER_RESOURCE;
        std::vector<TopicSetting> settings;
        if (topic) settings = settings_of(topic->info, service.broker.config());
        // The empty name stands for dynamic cluster-wide settings, of which there are none.
        if (r.type == BROKER_RESOURCE && may_look && !r.name.empty())
            settings = broker_settings(service.broker.config());
        std::erase_if(settings, [&](const TopicSetting& s) {
            return !r.keys.empty() && std::find(r.keys.begin(), r.keys.end(), s.name) == r.keys.end();
        });
        out << (known ? Fault::none : Fault::unknown_topic_or_partition);
        out.text_or_null(std::nullopt).i8(r.type).text(r.name).begin_list(settings.size());
        for (const TopicSetting& s : settings) {
            out.text(s.name).text_or_null(s.value).boolean(false);
            if (call.version == 0)
                out.boolean(s.is_default);
            else
                out.i8(s.is_default ? 5 : 1);
            out.boolean(false);
            if (call.version >= 1) out.begin_list(0);
            if (call.version >= 3) out.i8(static_cast<int8_t>(s.type)).text_or_null(std::nullopt);
            out.end_struct();
        }
        out.end_struct();
    }
    out.end_struct();
}

namespace {

/// Both kinds of changing settings: all of them anew, or one by one.
void alter_configs(Service& service, Call& call, bool one_by_one) {
    RequestReader& in = call.in;
    struct Altered {
        int8_t type = 0;
        std::string_view name;
        bool exists = false;
        TopicInfo topic;
        Status done;
        Fault fault = Fault::none;
    };
    std::vector<Altered> all;
    in.each([&] {
        Altered& one = all.emplace_back();
        one.type = in.i8();
        one.name = in.text();
        const TopicPtr topic =
            one.type == TOPIC_RESOURCE ? service.broker.find(call.client.rights.tenant, one.name) : nullptr;
        one.exists = topic != nullptr;
        if (topic) one.topic = topic->info;
        if (!one_by_one) one.topic.settings.clear();
        in.each([&] {
            const std::string name(in.text());
            const auto operation = one_by_one ? static_cast<Operation>(in.i8()) : Operation::set;
            const auto value = in.text_or_null();
            in.end_struct();
            if (operation == Operation::remove) {
                one.topic.settings.erase(name);
            } else if (!value || operation < Operation::set || operation > Operation::subtract) {
                one.fault = Fault::invalid_request;
                one.done = make_error(Code::invalid, "{} needs a value and a valid operation", name);
            } else if (operation == Operation::set) {
                one.topic.settings[name] = *value;
            } else if (one.done.ok()) {
                one.done = change_list(one.topic, name, *value,
                                       operation == Operation::append ? ListChange::append : ListChange::subtract);
            }
        });
        in.end_struct();
    });
    const bool only_check = in.boolean();
    in.end_struct();
    if (!in.ok()) return;
    ResponseWriter& out = call.out;
    out.i32(0).begin_list(all.size());
    for (Altered& one : all) {
        if (!call.client.rights.edits) one.fault = Fault::topic_authorization_failed;
        if (one.done.ok() && one.type == TOPIC_RESOURCE) one.done = normalize_settings(one.topic);
        if (one.fault == Fault::none && one.done.ok() && !one.exists) one.fault = Fault::unknown_topic_or_partition;
        if (one.fault == Fault::none && one.done.ok() && !only_check) one.done = service.broker.change_topic(one.topic);
        if (one.fault == Fault::none && !one.done.ok()) one.fault = fault_of_change(one.done.error());
        if (one.fault == Fault::none && !only_check) call.changes.push_back(describe_overrides(one.topic));
        out << one.fault;
        out.text_or_null(one.done.ok() ? std::nullopt : std::optional(message_of(one.done)));
        out.i8(one.type).text(one.name);
        out.end_struct();
    }
    out.end_struct();
}

}  // namespace

void answer_alter_configs(Service& service, Call& call) {
    alter_configs(service, call, false);
}

void answer_incremental_alter_configs(Service& service, Call& call) {
    alter_configs(service, call, true);
}

}  // namespace belfry::kafka
