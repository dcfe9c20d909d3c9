#include "ingest/scrape/secret_parameters.h"

#include "redact/names.h"

namespace belfry::ingest::scrape {
namespace {

constexpr std::string_view HIDDEN_PARAMETER = "<secret>";

}  // namespace

bool is_secret_parameter(std::string_view name) {
    static const redact::Names built_in = redact::Names::make(true, {}).value();
    return static_cast<bool>(
        built_in.find(name, redact::ANYWHERE | redact::IN_SIGNED_URL | redact::IN_QUERY | redact::IN_FORM));
}

bool is_secret_parameter_label(std::string_view name) {
    constexpr std::string_view PREFIX = "__param_";
    return name.starts_with(PREFIX) && is_secret_parameter(name.substr(PREFIX.size()));
}

std::string hide_secret_parameters(std::string_view url) {
    std::string out(url.substr(0, url.find('?')));
    url.remove_prefix(out.size());
    while (!url.empty()) {
        const std::string_view pair = url.substr(0, url.find('&', 1));  // with its leading ? or &
        const size_t equals = pair.find('=');
        if (equals != std::string_view::npos && is_secret_parameter(pair.substr(1, equals - 1)))
            out.append(pair.substr(0, equals + 1)).append(HIDDEN_PARAMETER);
        else
            out += pair;
        url.remove_prefix(pair.size());
    }
    return out;
}

model::Labels hide_secret_parameters(const model::Labels& discovered) {
    std::vector<model::Label> out;
    for (const model::Label& label : discovered.view())
        out.push_back({label.name, is_secret_parameter_label(label.name) ? HIDDEN_PARAMETER : label.value});
    return model::Labels::from(std::move(out));
}

}  // namespace belfry::ingest::scrape
