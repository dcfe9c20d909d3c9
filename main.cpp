#include "app/app.h"
#include "app/cli/cli.h"
#include "base/crash_handler.h"

#include <sys/stat.h>

#include <string>
#include <vector>

int main(int argc, char** argv) {
    ::umask(0077);  // data, backups and exports hold telemetry and secrets
    belfry::install_crash_handler();
    return belfry::app::run_cli(std::vector<std::string>(argv + 1, argv + argc), belfry::app::serve);
}
