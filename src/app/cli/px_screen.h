#pragma once

#include "base/json.h"

#include <string>
#include <string_view>
#include <vector>

namespace belfry::app {

struct ScreenSize {
    size_t columns = 80;
    size_t lines = 24;
};

/// What `belfry px live` shows: one table of a result at a time, scrolled by keys. It does no I/O.
class PxScreen {
  public:
    enum class Action { redraw, refresh, quit };

    explicit PxScreen(std::string_view title);

    /// The JSON response of `POST /api/v1/pxl`.
    void show(const JsonView& result);
    /// The previous tables stay visible.
    void show_error(std::string_view message);
    /// Bytes from the terminal: any number of keys.
    [[nodiscard]] Action press(std::string_view keys, ScreenSize size);
    [[nodiscard]] bool is_paused() const { return is_paused_; }
    /// The whole screen, with escape sequences.
    [[nodiscard]] std::string render(ScreenSize size) const;

  private:
    struct Table {
        std::string name;
        std::vector<std::string> lines;  // the header first
        size_t width = 0;
        bool is_truncated = false;
    };

    void press_key(std::string_view key, ScreenSize size);
    [[nodiscard]] std::string status_line() const;

    const std::string title_;
    std::vector<Table> tables_;
    std::string error_;
    size_t selected_ = 0;
    size_t top_row_ = 0;
    size_t left_column_ = 0;
    bool is_paused_ = false;
};

}  // namespace belfry::app
