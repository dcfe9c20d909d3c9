#include "app/app.h"
#include "app/cli/cli.h"
#include "base/crash_handler.h"

#include <string>
#include <vector>

int main(int argc, char** argv) {
    belfry::install_crash_handler();
    return belfry::app::run_cli(std::vector<std::string>(argv + 1, argv + argc), belfry::app::serve);
}
