#pragma once

#include "base/file.h"
#include "datapath/layout.h"

namespace belfry::app {

/// Removes the group's and others' permissions from everything that Belfry stores in a data directory. The directory itself
/// keeps its mode if it also holds other files, as `/tmp` or a home directory does. Failures are logged, because some file
/// systems have no modes.
void make_data_private(FileSystem& files, const datapath::Layout& data);

}  // namespace belfry::app
