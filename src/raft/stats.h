#pragma once

#include "base/counter.h"

namespace belfry::cluster {

inline Counter elections_won{"belfry_cluster_elections_won_total", "Times this node became the leader of a log."};
inline Counter entries_cut{"belfry_cluster_entries_cut_total",
                           "Unacknowledged log entries truncated because they conflicted with a new leader's log."};
inline Counter entries_read_back{"belfry_cluster_entries_read_back_total",
                                 "Log entries read from segments for lagging nodes."};
inline Counter copies_needed{"belfry_cluster_copies_needed_total",
                             "Times the leader told this node that it needs a snapshot of the stores."};
inline Counter bytes_sent{"belfry_cluster_raft_sent_bytes_total", "Bytes of Raft messages sent to other nodes."};
inline Counter messages_not_held{"belfry_cluster_messages_not_held_total",
                                 "Raft messages dropped because earlier disk writes were stalled."};
inline Counter bad_messages{"belfry_cluster_bad_messages_total", "Raft messages that could not be decoded."};

}  // namespace belfry::cluster
