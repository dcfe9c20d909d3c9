#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN
#include <doctest/doctest.h>

#include <cstdlib>

// No test may find this machine's D-Bus, container sockets, sensors or disks.
[[maybe_unused]] const int HOST_DETECTION_OFF = ::setenv("BELFRY_NO_HOST_DETECTION", "1", 1);
