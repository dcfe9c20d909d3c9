#include "app/components/config_files.h"

#include "base/log.h"
#include "cluster/startup.h"

namespace belfry::app {

Status ConfigFileComponent::open() {
    if (shared_.cluster != nullptr)
        book_.emplace(cluster::ReplicatedConfigFiles::Parts{.files = shared_.files,
                                                            .catalog = catalog_.catalog(),
                                                            .changes = catalog_.changes(),
                                                            .node = shared_.cluster->file.node,
                                                            .directory = shared_.data.config_files()});
    return {};
}

void ConfigFileComponent::share() {
    if (!book_) return;
    if (const Status done = book_->share(); !done.ok())
        log_warn("cluster", "cannot replicate the configuration files; they may be missing after a failover",
                 {{"error", done.error().message}});
}

}  // namespace belfry::app
