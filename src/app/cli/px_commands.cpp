// belfry px run, list and show.
#include "app/cli/commands.h"
#include "app/cli/print.h"
#include "app/cli/px_format.h"
#include "app/cli/px_script.h"
#include "app/cli/table.h"

namespace belfry::app {
namespace {

/// Prints the NDJSON response of a script while it arrives.
class PxPrinter {
  public:
    PxPrinter(std::string format, std::FILE* output) : format_(std::move(format)), output_(output) {}

    /// False: the output is closed, or the response is malformed.
    bool receive(std::string_view bytes);
    /// `transfer` is the status of the HTTP request.
    [[nodiscard]] Outcome finish(const Status& transfer);
    /// The script found no row to read, and returned none.
    [[nodiscard]] bool scanned_nothing() const { return scanned_nothing_; }

  private:
    struct Table {
        std::string name;
        std::vector<PxColumn> columns;
        bool is_stream = false;
        bool has_begun = false;
        std::vector<JsonView> rows = {};  // not printed yet
        std::vector<size_t> widths = {};
    };

    void take_line(const JsonView& line);
    void take_rows(const JsonView& line);
    void print_finite_tables();
    void print(Table& table);
    void note(const std::string& text);

    const std::string format_;
    std::FILE* const output_;
    std::string pending_;  // an incomplete line
    std::vector<Table> tables_;
    const Table* last_printed_ = nullptr;
    bool is_complete_ = false;
    bool printed_rows_ = false;
    bool scanned_nothing_ = false;
    int write_errno_ = 0;
    std::optional<Error> error_;
};

bool PxPrinter::receive(std::string_view bytes) {
    for (size_t end = bytes.find('\n'); end != std::string_view::npos && !error_; end = bytes.find('\n')) {
        const Result<JsonView> line = JsonView::parse(std::exchange(pending_, {}).append(bytes.substr(0, end)));
        bytes.remove_prefix(end + 1);
        if (line.ok())
            take_line(*line);
        else
            error_ = make_error(Code::corrupt, "malformed response: {}", line.error().message);
    }
    pending_ += bytes;
    if (write_errno_ == 0 && std::fflush(output_) != 0) write_errno_ = errno;
    return write_errno_ == 0 && !error_;
}

void PxPrinter::take_line(const JsonView& line) {
    const std::string type = line.string_or("type", "");
    if (type == "meta") {
        last_printed_ = nullptr;
        tables_.push_back(
            {line.string_or("table", ""), read_px_columns(line.get("columns")), line.bool_or("streaming", false)});
    } else if (type == "rows") {
        take_rows(line);
    } else if (type == "incomplete") {
        const JsonView nodes = line.get("nodes");
        std::string names;
        for (size_t i = 0; i < nodes.size(); ++i)
            names += (i == 0 ? "" : ", ") + nodes.at(i).as_string().value_or("");
        note(names.empty() ? "all nodes respond again" : "the stream is missing the rows of " + names);
    } else if (type == "warning") {
        note(line.string_or("warning", ""));
    } else if (type == "error") {
        error_ = Error(Code::unavailable, printable(line.string_or("error", ""), false));
    } else if (type == "stats") {
        print_finite_tables();
        const JsonView warnings = line.get("warnings");
        for (size_t i = 0; i < warnings.size(); ++i)
            note(warnings.at(i).as_string().value_or(""));
        is_complete_ = true;
        scanned_nothing_ = line.int_or("rows_scanned", -1) == 0 && !printed_rows_;
    }
}

void PxPrinter::take_rows(const JsonView& line) {
    const std::string name = line.string_or("table", "");
    const auto table = std::find_if(tables_.begin(), tables_.end(), [&](const Table& one) { return one.name == name; });
    if (table == tables_.end()) return;
    const JsonView rows = line.get("rows");
    for (size_t i = 0; i < rows.size(); ++i)
        table->rows.push_back(rows.at(i));
    if (table->is_stream) print_finite_tables();  // the server has sent all of their rows
    const bool is_truncated = line.bool_or("truncated", false);
    // An aligned table is printed when its column widths are known.
    if (table->is_stream || is_truncated || format_ != "table") {
        for (auto before = tables_.begin(); before != table; ++before)
            if (!before->is_stream) print(*before);
        print(*table);
    }
    if (is_truncated)
        note(
            fmt::format("the table '{}' is truncated; add a filter, or raise the limit with a first line such as "
                        "#px:set max_output_rows_per_table=50000",
                        name));
}

void PxPrinter::print_finite_tables() {
    for (Table& table : tables_)
        if (!table.is_stream) print(table);
}

void PxPrinter::print(Table& table) {
    if (table.has_begun && table.rows.empty()) return;
    const bool needs_header = last_printed_ != &table;
    std::string text = needs_header && last_printed_ != nullptr && format_ != "json" ? "\n" : "";
    if (format_ == "table") {
        if (needs_header) text += "Table: " + printable(table.name, false) + "\n";
        const std::vector<size_t> widths_before = table.widths;
        const std::vector<std::string> lines = px_table_lines(table.columns, table.rows, table.widths);
        for (size_t i = needs_header || table.widths != widths_before ? 0 : 1; i < lines.size(); ++i)
            text += lines[i] + "\n";
    } else {
        if (needs_header && format_ == "csv") text += px_csv_header(table.columns);
        for (const JsonView& row : table.rows)
            text += format_ == "csv" ? px_csv_row(table.columns, row) : px_json_row(table.name, table.columns, row);
    }
    if (std::fwrite(text.data(), 1, text.size(), output_) != text.size()) write_errno_ = errno;
    printed_rows_ |= !table.rows.empty();
    table.rows.clear();
    table.has_begun = true;
    last_printed_ = &table;
}

void PxPrinter::note(const std::string& text) {
    if (std::fflush(output_) != 0) write_errno_ = errno;
    std::fputs(("belfry: " + printable(text, false) + "\n").c_str(), stderr);
}

Outcome PxPrinter::finish(const Status& transfer) {
    if (write_errno_ == EPIPE) return {};  // as in `| head`
    if (write_errno_ != 0) return failed(errno_error("write the output", write_errno_));
    if (error_) return failed(*error_);
    if (!transfer.ok()) return failed(transfer.error());
    return is_complete_ ? Outcome{} : failed(make_error(Code::unavailable, "the response is incomplete"));
}

/// Why the captured tables are empty, if the server knows a reason.
std::string inactive_capture_note(const Remote& remote) {
    const Result<JsonView> status = remote.call("GET", "/api/v1/capture/status");
    if (!status.ok()) return {};
    if (status->string_or("enable_command", "").empty())
        return "belfry: only the default tenant sees this server's captured data\n";
    if (!status->bool_or("enabled", false))
        return fmt::format("belfry: capture is off; enable it with: {}\n",
                           printable(status->string_or("enable_command", ""), false));
    const auto inactive = [](std::string_view what, const JsonView& probe) {
        const std::string reason = probe.string_or("reason", "");
        const std::string remedy = probe.string_or("remedy", "");
        return fmt::format("belfry: {} are not being captured: {}\n", what,
                           printable(remedy.empty() ? reason : reason + ". " + remedy, false));
    };
    const JsonView probes = status->get("probes");
    const JsonView sockets = probes.at(0);
    if (!sockets.bool_or("active", true)) return inactive("requests", sockets);
    const std::string reason = printable(sockets.string_or("reason", ""), false);
    std::string note = reason.empty() ? "" : fmt::format("belfry: capture may miss processes: {}\n", reason);
    for (size_t index = 1; index < probes.size(); ++index) {
        const JsonView probe = probes.at(index);
        if (probe.string_or("name", "") == "profiler" && !probe.bool_or("active", true))
            note += inactive("CPU profiles", probe);
    }
    return note;
}

}  // namespace

Outcome px_run_command(const config::CommandLine& line, const Remote& remote, std::FILE* input, std::FILE* output) {
    const Result<PxScript> script = load_px_script(line, remote, input);
    if (!script.ok()) return failed(script.error());
    if (!script->help.empty()) return {.out = script->help};
    PxPrinter printer(line.json ? "json" : line.output_format, output);
    const auto response =
        remote.send({.method = "POST",
                     .path = "/api/v1/pxl",
                     .content_type = "application/json",
                     .body = script->request,
                     .headers = {{"Accept", "application/x-ndjson"}},
                     .receive = [&printer](std::string_view bytes) { return printer.receive(bytes); }});
    if (response.ok() && response->status != 200) return px_failure(*script, *response);
    Outcome outcome = printer.finish(response.ok() ? Status() : Status(response.error()));
    if (printer.scanned_nothing()) outcome.err += inactive_capture_note(remote);
    return outcome;
}

Outcome px_list_command(const config::CommandLine& line, const Remote& remote) {
    const Result<JsonView> response = remote.call("GET", "/api/v1/pxl/scripts");
    if (!response.ok()) return failed(response.error());
    if (line.json) return {.out = response->dump() + "\n"};
    std::vector<std::vector<std::string>> rows = {{"NAME", "SOURCE", "DESCRIPTION"}};
    const JsonView scripts = response->get("scripts");
    for (size_t i = 0; i < scripts.size(); ++i) {
        const JsonView script = scripts.at(i);
        rows.push_back({script.string_or("name", ""), script.bool_or("saved", false) ? "saved" : "built-in",
                        script.string_or("description", "")});
    }
    return {.out = format_table(rows)};
}

Outcome px_show_command(const config::CommandLine& line, const Remote& remote) {
    const Result<JsonView> script = fetch_px_script(remote, line.script_name);
    if (!script.ok()) return failed(script.error());
    const std::string text = line.json ? script->dump() : script->string_or("script", "");
    return {.out = text.ends_with('\n') ? text : text + "\n"};
}

}  // namespace belfry::app
