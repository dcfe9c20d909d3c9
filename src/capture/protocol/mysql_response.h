#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::capture {

enum class MysqlCommand : uint8_t {
    quit = 1,
    init_db = 2,
    query = 3,
    field_list = 4,
    statistics = 9,
    connect = 11,  // stands for the login
    ping = 14,
    change_user = 17,
    binlog_dump = 18,
    prepare = 22,
    execute = 23,
    send_long_data = 24,
    close = 25,
    reset = 26,
    set_option = 27,
    fetch = 28,
    binlog_dump_gtid = 30,
    reset_connection = 31,
    bulk_execute = 250,  // MariaDB
};

/// Follows the packets of one response. It needs no capability flags, which a connection that began before capture
/// does not show: the size of a packet tells EOF from OK, and whether column definitions follow.
class MysqlResponse {
  public:
    struct Request {
        MysqlCommand command = MysqlCommand::query;
        bool has_secrets = false;
        size_t limit = 0;
    };

    /// Takes the beginning of a packet's payload and its whole size. Returns whether the response is complete.
    [[nodiscard]] bool add(std::string_view payload, uint64_t size, const Request& request);
    /// The rest of the response was not captured.
    void truncate();

    [[nodiscard]] bool started() const { return phase_ != Phase::first; }
    /// LOAD DATA LOCAL: the client sends a file.
    [[nodiscard]] bool wants_file() const { return phase_ == Phase::file; }
    [[nodiscard]] bool failed() const { return failed_; }
    [[nodiscard]] const std::string& text() const { return text_; }
    /// Of a complete response to COM_STMT_PREPARE.
    [[nodiscard]] uint32_t statement_id() const { return statement_id_; }
    [[nodiscard]] uint32_t parameter_count() const { return parameter_count_; }

  private:
    enum class Phase : uint8_t { first, next_result, file, definitions, columns, before_rows, rows };

    bool add_error(std::string_view payload, const Request& request);
    bool add_first(std::string_view payload, uint64_t size, const Request& request);
    bool add_row(std::string_view payload, uint64_t size, const Request& request);
    bool end_result(std::string_view summary, uint64_t status, const Request& request);

    Phase phase_ = Phase::first;
    bool failed_ = false;
    uint64_t definitions_left_ = 0;
    uint64_t rows_ = 0;
    uint32_t statement_id_ = 0;
    uint32_t parameter_count_ = 0;
    std::string text_;
};

}  // namespace belfry::capture
