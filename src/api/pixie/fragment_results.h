#pragma once

#include "api/pixie/fragment_messages.h"
#include "fleet/task.h"
#include "query/pxl/metadata_codec.h"

#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace belfry::pixie {

/// When the merge reads a node's rows.
enum class Delivery : uint8_t {
    /// After all responses have ended, so a failed node contributes nothing and a retry repeats no row.
    atomic,
    /// A small response once it is complete, and a large one while it arrives. Each fragment can be read only once.
    incremental,
};

/// The responses of all nodes in one round of a distributed script. One thread.
class FragmentResults {
  public:
    struct Node {
        std::string id;  // empty for this node
        std::string name;
        bool is_known_silent = false;
        bool has_ended = false;
        bool is_readable = false;
        bool has_contributed = false;
        uint64_t received_bytes = 0;
        uint64_t held_bytes = 0;
        std::string partial_frame;
        std::map<uint64_t, std::list<std::string>> frames;  // compressed, by fragment
        std::vector<bool> has_ended_fragment;
        std::string metadata;
        std::optional<FragmentTrailer> trailer;  // a node that has ended without one has failed
        std::string failure;
    };

    /// `context` outlives this.
    FragmentResults(std::unique_ptr<fleet::ResponseStream> stream,
                    size_t fragment_count,
                    Delivery delivery,
                    query::Context& context)
        : stream_(std::move(stream)), fragment_count_(fragment_count), delivery_(delivery), context_(context) {}

    /// Fails only if the budget is exceeded. An invalid chunk fails its node.
    [[nodiscard]] Status add(const fleet::NodeResponse& chunk);
    /// Waits until the merge can begin. Unless `metadata` is null, it gets that of all nodes.
    [[nodiscard]] Status wait(pxl::MetadataMerger* metadata);
    [[nodiscard]] Status read(size_t fragment, const table::Relation& relation, const pxl::BatchConsumer& consume);
    /// Discards the remaining rows until all responses have ended.
    [[nodiscard]] Status drain();

    [[nodiscard]] const std::deque<Node>& nodes() const { return nodes_; }

  private:
    [[nodiscard]] Status receive();
    [[nodiscard]] Status parse_frames(Node& node) const;
    [[nodiscard]] bool can_begin(bool needs_metadata) const;
    /// False if `consume` needs no more.
    [[nodiscard]] Result<bool> read_node(Node& node,
                                         size_t fragment,
                                         const table::Relation& relation,
                                         const pxl::BatchConsumer& consume);
    void release(Node& node, uint64_t bytes);
    void fail(Node& node, const Error& error);

    std::unique_ptr<fleet::ResponseStream> stream_;  // null once it has ended
    const size_t fragment_count_;
    const Delivery delivery_;
    query::Context& context_;
    std::deque<Node> nodes_;
    std::map<std::string, size_t> indexes_;  // in `nodes_`, by ID
};

}  // namespace belfry::pixie
