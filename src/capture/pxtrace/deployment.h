#pragma once

#include "capture/pxtrace/attach.h"
#include "capture/pxtrace/user_probes.h"

#include <functional>
#include <memory>

struct ring_buffer;

namespace belfry::pxtrace {

/// A program in the kernel, with its maps and its attachments. `drain` and `drops` belong to one thread, and the other
/// methods to another.
class Deployment {
  public:
    using EventHandler = std::function<void(std::string_view record)>;

    /// The scope filter is set before anything is attached.
    [[nodiscard]] static Result<std::unique_ptr<Deployment>> start(const Program& program, const capture::Scope& scope);
    Deployment(const Deployment&) = delete;
    Deployment& operator=(const Deployment&) = delete;
    ~Deployment();

    /// Passes on the pending events, up to about one ring buffer of them. True if the buffer is filling quickly.
    [[nodiscard]] bool drain(const EventHandler& handle);
    [[nodiscard]] Drops drops() const;

    /// Follows the cgroups and processes of the scope. Call about once per second.
    void update();
    /// What is or was not traced, and why; otherwise empty.
    [[nodiscard]] std::string warning() const;
    [[nodiscard]] bool misses_processes() const { return !user_probes_.problem().empty(); }
    void detach();

  private:
    explicit Deployment(capture::Scope scope) : scope_(std::move(scope)) {}
    [[nodiscard]] Status create_maps(const Program& program);
    [[nodiscard]] Status add_probe(const CompiledProbe& probe);
    static int on_event(void* self, void* record, size_t size);

    const capture::Scope scope_;
    std::unique_ptr<capture::BpfObject> scope_object_;
    std::vector<UniqueFd> maps_;
    std::vector<UniqueFd> programs_;
    std::vector<UniqueFd> kernel_links_;
    UserProbes user_probes_;

    ring_buffer* ring_ = nullptr;
    const EventHandler* handler_ = nullptr;  // during `drain`
    size_t drained_bytes_ = 0;
};

}  // namespace belfry::pxtrace
