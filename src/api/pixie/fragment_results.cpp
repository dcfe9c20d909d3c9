#include "api/pixie/fragment_results.h"

#include "query/pxl/batch_codec.h"
#include "query/pxl/memory_charge.h"

#include <algorithm>

namespace belfry::pixie {
namespace {

constexpr uint64_t DECODED_METADATA_FACTOR = 4;

}  // namespace

void FragmentResults::release(Node& node, uint64_t bytes) {
    node.held_bytes -= bytes;
    context_.release_memory(bytes);
}

void FragmentResults::fail(Node& node, const Error& error) {
    release(node, node.held_bytes);
    node = {.id = node.id,
            .name = node.name,
            .is_known_silent = node.is_known_silent,
            .has_ended = true,
            .has_contributed = node.has_contributed,
            .received_bytes = node.received_bytes,
            .failure = error.message};
}

Status FragmentResults::parse_frames(Node& node) const {
    std::string_view rest = node.partial_frame;
    while (const std::optional<ResponseFrame> frame = take_frame(rest)) {
        if (node.trailer || frame->compressed.empty()) return pxl::WireFields::malformed();
        if (frame->tag == TRAILER_TAG) {
            node.trailer = TRY(FragmentTrailer::decode(TRY(frame->content())));
            node.metadata = std::move(node.trailer->metadata);
        } else if (frame->tag == ENDED_FRAGMENTS_TAG) {
            const std::string numbers = TRY(frame->content());
            for (pxl::WireFields in(numbers); !in.done();)
                node.has_ended_fragment[TRY(in.index(fragment_count_))] = true;
        } else if (frame->tag < fragment_count_) {
            node.frames[frame->tag].emplace_back(frame->compressed);
        } else if (frame->tag == METADATA_TAG && delivery_ == Delivery::incremental) {
            node.metadata = TRY(frame->content());
            node.is_readable = true;
        }
    }
    node.partial_frame.erase(0, node.partial_frame.size() - rest.size());
    if (!node.has_ended) return {};
    if (!node.trailer || !node.partial_frame.empty()) return pxl::WireFields::malformed();
    node.partial_frame.shrink_to_fit();
    node.is_readable = true;
    return {};
}

Status FragmentResults::add(const fleet::NodeResponse& chunk) {
    const auto [entry, added] = indexes_.try_emplace(chunk.id, nodes_.size());
    if (added)
        nodes_.push_back({.id = chunk.id,
                          .name = chunk.name,
                          .is_known_silent = chunk.is_known_silent,
                          .has_ended_fragment = std::vector<bool>(fragment_count_)});
    Node& node = nodes_[entry->second];
    if (node.has_ended) return {};
    if (!chunk.body.ok()) {
        fail(node, chunk.body.error());
        return {};
    }
    TRY(context_.charge_memory(chunk.body->size()));
    node.held_bytes += chunk.body->size();
    node.received_bytes += chunk.body->size();
    node.partial_frame += *chunk.body;
    node.has_ended = chunk.is_last;
    const size_t known_bytes = node.metadata.size();
    if (const Status parsed = parse_frames(node); !parsed.ok()) fail(node, parsed.error());
    return context_.charge_memory(DECODED_METADATA_FACTOR *
                                  (std::max(node.metadata.size(), known_bytes) - known_bytes));
}

Status FragmentResults::receive() {
    std::vector<fleet::NodeResponse> chunks = TRY(stream_->next());
    if (chunks.empty()) stream_.reset();
    for (fleet::NodeResponse& chunk : chunks)
        TRY(add(std::exchange(chunk, {})));  // frees each chunk once it is copied
    return {};
}

bool FragmentResults::can_begin(bool needs_metadata) const {
    if (!stream_) return true;
    // Small responses are merged together, so that the order of the rows does not depend on their arrival.
    const auto is_large = [](const Node& node) { return node.is_readable && !node.has_ended; };
    const auto lacks_metadata = [](const Node& node) { return !node.is_readable && !node.has_ended; };
    return std::any_of(nodes_.begin(), nodes_.end(), is_large) &&
           (!needs_metadata || std::none_of(nodes_.begin(), nodes_.end(), lacks_metadata));
}

Status FragmentResults::wait(pxl::MetadataMerger* metadata) {
    do {
        TRY(receive());
    } while (!can_begin(metadata != nullptr));
    if (metadata == nullptr) return {};
    for (Node& node : nodes_) {
        if (!node.is_readable) continue;
        pxl::WireFields in(node.metadata);
        if (const Status added = metadata->add(in); !added.ok()) fail(node, added.error());
    }
    return {};
}

Result<bool> FragmentResults::read_node(Node& node,
                                        size_t fragment,
                                        const table::Relation& relation,
                                        const pxl::BatchConsumer& consume) {
    std::list<std::string>& frames = node.frames[fragment];
    for (auto frame = frames.begin(); frame != frames.end();) {
        const ResponseFrame compressed{fragment, *frame};
        const std::string content = TRY(compressed.content().context("the rows of {}", node.name));
        if (delivery_ == Delivery::incremental) {
            release(node, frame->size());
            frame = frames.erase(frame);
        } else {
            ++frame;
        }
        node.has_contributed = true;
        pxl::MemoryCharge charge(context_);
        TRY(charge.set(2 * content.size()));
        for (pxl::WireFields in(content); !in.done();) {
            table::Batch batch = TRY(pxl::decode_batch(TRY(in.text()), relation).context("the rows of {}", node.name));
            if (!TRY(consume(std::move(batch)))) return false;
        }
    }
    return true;
}

Status FragmentResults::read(size_t fragment, const table::Relation& relation, const pxl::BatchConsumer& consume) {
    const auto is_done = [&](const Node& node) {
        return node.has_ended || (node.is_readable && node.has_ended_fragment[fragment]);
    };
    while (true) {
        for (Node& node : nodes_)
            if (node.is_readable && !TRY(read_node(node, fragment, relation, consume))) return {};
        if (!stream_ || std::all_of(nodes_.begin(), nodes_.end(), is_done)) return {};
        TRY(receive());
    }
}

Status FragmentResults::drain() {
    while (stream_) {
        for (Node& node : nodes_) {
            node.frames.clear();
            release(node, node.held_bytes - node.partial_frame.size());
        }
        TRY(receive());
    }
    return {};
}

}  // namespace belfry::pixie
