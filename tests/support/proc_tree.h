#pragma once

#include "base/file.h"
#include "capture/process/process_registry.h"
#include "store/table/table_store.h"
#include "support/temp_dir.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <string>

namespace belfry::tests {

struct FakeProcess {
    uint32_t pid = 0;
    std::string name;
    std::string arguments;  // separated by "|"; empty for the name alone
    std::string cgroup = "/";
    uint64_t start_ticks = 500;
    uint64_t network_namespace = 1000;
};

/// A host's /proc and cgroup hierarchy in a temporary directory, with a clock and tables.
class ProcTree {
  public:
    static constexpr uint32_t ASID = 7;
    static constexpr int64_t BOOT_S = 1'700'000'000;

    ProcTree() { write("proc/stat", fmt::format("cpu 0 0 0 0 0 0 0 0\nbtime {}\n", BOOT_S)); }

    [[nodiscard]] capture::ProcessRegistryOptions options() const {
        return {.paths = {.proc = path("proc"), .cgroup = path("cgroup"), .root = directory_.path()},
                .node_name = "web1",
                .asid = ASID,
                .in_scope = [](uint32_t) { return true; }};
    }
    [[nodiscard]] std::string path(const std::string& name) const { return directory_.file(name); }

    void write(const std::string& name, std::string_view content) const {
        real_file_system().make_dirs(parent_dir(path(name))).value();
        write_all(*real_file_system().open(path(name), OpenMode::create_empty).value(), content, 0).value();
    }

    /// Returns its ID.
    [[nodiscard]] uint64_t add_cgroup(const std::string& cgroup) const {
        real_file_system().make_dirs(path("cgroup" + cgroup)).value();
        struct stat status {};
        INVARIANT(::stat(path("cgroup" + cgroup).c_str(), &status) == 0, "the directory was just created");
        return status.st_ino;
    }

    table::Uint128 add(const FakeProcess& process) const {
        const std::string base = fmt::format("proc/{}/", process.pid);
        std::string arguments = (process.arguments.empty() ? process.name : process.arguments) + "|";
        std::replace(arguments.begin(), arguments.end(), '|', '\0');
        write(base + "stat", fmt::format("{} ({}) S 1 1 1 0 -1 4194560 11 0 12 0 13 14 0 0 20 0 3 0 {} 65536 5 0\n",
                                         process.pid, process.name, process.start_ticks));
        write(base + "cmdline", arguments);
        write(base + "cgroup", "0::" + process.cgroup + "\n");
        real_file_system().make_dirs(path(base + "ns")).value();
        (void)std::remove(path(base + "ns/net").c_str());
        const std::string link = fmt::format("net:[{}]", process.network_namespace);
        INVARIANT(::symlink(link.c_str(), path(base + "ns/net").c_str()) == 0, "the directory was just created");
        return table::make_upid(ASID, process.pid, process.start_ticks);
    }

    void remove(uint32_t pid) const {
        real_file_system().rename(path(fmt::format("proc/{}", pid)), path(fmt::format("exited-{}", pid))).value();
    }

    /// The rows of a table without their time, one line each. A UPID is shown as its PID.
    [[nodiscard]] std::string rows(table::TableId id) const {
        store::TableQuery query;
        for (size_t index = 1; index < table::schema_of(id).relation.size(); ++index)
            query.columns.push_back(index);
        std::string out;
        store::TableScan scan = tables.scan(id, query);
        while (const std::optional<table::Batch> batch = scan.next().value())
            for (size_t row = 0; row < batch->rows; ++row)
                for (const table::ColumnPtr& column : batch->columns)
                    out += text_of(*column, row) + (column == batch->columns.back() ? "\n" : " ");
        return out;
    }

    ManualClock clock{(BOOT_S + 1000) * 1000};
    store::TableStore tables;

  private:
    static std::string text_of(const table::Column& column, size_t row) {
        if (table::is_integer(column.type)) return std::to_string(column.integers[row]);
        if (column.type == table::Type::float64) return fmt::format("{}", column.floats[row]);
        if (column.type == table::Type::uint128) return std::to_string(table::pid_of(column.uint128_at(row)));
        return std::string(column.string_at(row));
    }

    TempDir directory_;
};

}  // namespace belfry::tests
