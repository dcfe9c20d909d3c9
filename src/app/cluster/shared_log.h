#pragma once

#include "app/component.h"
#include "journal/log.h"

#include <memory>

namespace belfry::app {

/// The log of a cluster's node: raft keeps it equal on all nodes, and says in `shared.leadership` whether this one leads.
/// `corrupt`: it has to be copied anew, which the next start does.
[[nodiscard]] Result<std::unique_ptr<journal::Log>> open_shared_log(Shared& shared);
/// The same for users' topics, whose leader is found apart from it.
[[nodiscard]] Result<std::unique_ptr<journal::Log>> open_shared_topics(Shared& shared);
/// The next start gets a copy of another node's stores, if there is another node.
[[nodiscard]] Status note_copy(Shared& shared, bool with_topics);
/// Restarts the server, which then gets such a copy.
void start_resync(Shared& shared, bool with_topics, std::string_view reason);
/// Before it is closed: leadership is of no interest any more.
void leave_shared_log(Shared& shared);

}  // namespace belfry::app
