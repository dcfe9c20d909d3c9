#pragma once

#include "base/counter.h"

namespace belfry::catalog {

inline Counter definitions_applied("belfry_catalog_definitions_applied_total", "Definition records applied.");
inline Counter definitions_rejected("belfry_catalog_definitions_rejected_total",
                                    "Definition records that could not be read and were skipped.");
inline Counter definitions_superseded("belfry_catalog_definitions_superseded_total",
                                      "Dashboard updates rejected because of a version conflict.");
inline Counter logins("belfry_catalog_logins_total", "Logins with a login link.");
inline Counter logins_refused("belfry_catalog_logins_refused_total",
                              "Login links that were invalid, already used or expired.");

}  // namespace belfry::catalog
