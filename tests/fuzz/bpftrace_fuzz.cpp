// Any text as a bpftrace program: an error has a position, and every jump of the generated code goes forward within it.
#include "capture/pxtrace/compiler.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    const auto find = [](const pxtrace::AttachPoint& point) -> Result<std::map<std::string, std::string>> {
        return std::map<std::string, std::string>{
            {point.name,
             "\tfield:int fd;\toffset:16;\tsize:8;\tsigned:0;\n"
             "\tfield:const char ** argv;\toffset:24;\tsize:8;\tsigned:0;\n"
             "\tfield:char comm[16];\toffset:32;\tsize:16;\tsigned:0;\n"
             "\tfield:__data_loc char[] path;\toffset:48;\tsize:4;\tsigned:0;\n"}};
    };
    pxtrace::KernelTypes types("");
    const auto program = pxtrace::compile_program({reinterpret_cast<const char*>(bytes), count}, types, find);
    if (!program.ok()) {
        INVARIANT(program.error().message.starts_with("bpftrace program, line "), "an error has a position");
        return 0;
    }
    for (const pxtrace::CompiledProbe& probe : program->probes) {
        for (size_t index = 0; index < probe.code.size(); ++index) {
            const bpf_insn& instruction = probe.code[index];
            if (BPF_CLASS(instruction.code) != BPF_JMP || BPF_OP(instruction.code) == BPF_EXIT) continue;
            INVARIANT(instruction.off >= 0 && index + 1 + static_cast<size_t>(instruction.off) < probe.code.size(),
                      "a jump goes forward within the program");
        }
    }
    return 0;
}
