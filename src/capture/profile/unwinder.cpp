#include "capture/profile/unwinder.h"

#include "base/bytes.h"
#include "capture/profile/bpf/samples.h"

namespace belfry::capture {
namespace {

constexpr uint64_t ARM64_ADDRESS_MASK = (1ULL << 48) - 1;  // pointer authentication uses the other bits
constexpr uint64_t STACK_BYTES_TYPICAL = 8 << 20;          // a frame pointer further away than this is not one

/// On both architectures, a frame pointer points to the caller's, which is followed by the return address.
constexpr UnwindRule FRAME_POINTER_RULE = {
    .cfa = {.base = UnwindValue::Base::fp, .offset = 16},
    .fp = {.base = UnwindValue::Base::cfa, .is_loaded = true, .offset = -16},
    .return_address = {.base = UnwindValue::Base::cfa, .is_loaded = true, .offset = -8}};

class StackUnwinder {
  public:
    StackUnwinder(const ThreadSnapshot& thread, const std::function<CodeLocation(uint64_t)>& locate)
        : thread_(thread), locate_(locate), frame_(thread.registers) {}

    UnwoundStack run() {
        if (thread_.frame_pointer_chain.empty()) return {};  // the thread has no user mode, or is exiting
        stack_.addresses.push_back(frame_.pc != 0 ? frame_.pc : thread_.frame_pointer_chain[0]);
        for (CodeLocation code = locate_(stack_.addresses[0]);;) {
            stack_.stack_pointers.push_back(frame_.sp);
            if (code.rule && code.rule->return_address.base == Base::undefined) break;
            const bool has_rule = code.rule && code.rule->cfa.base != Base::unsupported &&
                                  code.rule->return_address.base != Base::unsupported;
            if (!step(has_rule ? *code.rule : FRAME_POINTER_RULE)) {
                const bool continues = has_rule || frame_.fp - frame_.sp < STACK_BYTES_TYPICAL;
                if (!append_frame_pointer_chain()) stack_.truncated = continues && frame_.sp != 0;
                break;
            }
            // An arm64 frame pointer can point anywhere into its frame.
            is_sp_exact_ = has_rule || !thread_.is_arm64;
            code = locate_(frame_.pc - 1);
            if (!code.is_code || !append(frame_.pc)) break;
        }
        return std::move(stack_);
    }

  private:
    using Base = UnwindValue::Base;

    bool append(uint64_t address) {
        stack_.truncated = stack_.addresses.size() == UNWOUND_FRAMES_MAX;
        if (!stack_.truncated) stack_.addresses.push_back(address);
        return !stack_.truncated;
    }

    [[nodiscard]] std::optional<uint64_t> load(uint64_t address) const {
        const uint64_t offset = address - thread_.memory_address;
        if (offset > thread_.memory.size() || thread_.memory.size() - offset < sizeof(uint64_t)) return std::nullopt;
        return get_le<uint64_t>(thread_.memory.data() + offset);
    }

    [[nodiscard]] std::optional<uint64_t> evaluate(const UnwindValue& value, uint64_t cfa) const {
        if (value.base == Base::plt) return frame_.sp + ((frame_.pc & 15) >= 11 ? 16 : 8);
        if (value.base != Base::cfa && value.base != Base::sp && value.base != Base::fp) return std::nullopt;
        const uint64_t base = value.base == Base::cfa ? cfa : value.base == Base::sp ? frame_.sp : frame_.fp;
        const uint64_t address = base + static_cast<uint64_t>(value.offset);
        const std::optional<uint64_t> result = value.is_loaded ? load(address) : address;
        if (!result) return std::nullopt;
        return *result + static_cast<uint64_t>(value.addend);
    }

    /// Moves to the caller's frame. Changes nothing if that fails.
    bool step(const UnwindRule& rule) {
        const bool uses_frame_record = !is_sp_exact_ && rule.fp.base == Base::cfa && rule.fp.is_loaded;
        const std::optional<uint64_t> cfa =
            uses_frame_record ? frame_.fp - static_cast<uint64_t>(rule.fp.offset) : evaluate(rule.cfa, 0);
        if (!cfa || frame_.sp == 0) return false;
        // Only a leaf can have its return address in a register and no frame, and only a signal can switch stacks.
        const bool is_in_register = rule.return_address.base == Base::unchanged && frame_.lr != 0;
        if (!rule.is_signal_frame && (*cfa < frame_.sp || (*cfa == frame_.sp && !is_in_register))) return false;
        const std::optional<uint64_t> pc = is_in_register ? frame_.lr : evaluate(rule.return_address, *cfa);
        if (!pc) return false;
        // An epilogue's rule can name a slot below the copy, from which the register has already been restored.
        const uint64_t fp = evaluate(rule.fp, *cfa).value_or(frame_.fp);
        const uint64_t address = thread_.is_arm64 ? *pc & ARM64_ADDRESS_MASK : *pc;
        frame_ = {.pc = address + (rule.is_signal_frame ? 1 : 0), .sp = *cfa, .fp = fp};
        return true;
    }

    /// If the kernel's walk passed the current frame pointer, appends the callers that it found from there.
    bool append_frame_pointer_chain() {
        const std::span<const uint64_t> chain = thread_.frame_pointer_chain;
        size_t next = 1;
        for (std::optional<uint64_t> fp = thread_.registers.fp; fp != frame_.fp; fp = load(*fp)) {
            if (!fp || ++next >= chain.size()) return false;
        }
        const size_t first = next;
        while (next < chain.size() && locate_(chain[next] - 1).is_code && append(chain[next]))
            ++next;
        if (next == ebpf::USER_FRAMES_MAX) stack_.truncated = true;
        return next > first || stack_.truncated;
    }

    const ThreadSnapshot& thread_;
    const std::function<CodeLocation(uint64_t)>& locate_;
    UnwindRegisters frame_;
    bool is_sp_exact_ = true;
    UnwoundStack stack_;
};

}  // namespace

UnwoundStack unwind_stack(const ThreadSnapshot& thread, const std::function<CodeLocation(uint64_t address)>& locate) {
    return StackUnwinder(thread, locate).run();
}

}  // namespace belfry::capture
