#pragma once

#include "base/counter.h"

namespace belfry::alarm {

inline Counter anomaly_evaluations{"belfry_anomaly_evaluations_total", "Anomaly monitor evaluations."};
inline Counter anomaly_failures{"belfry_anomaly_failures_total", "Failed anomaly monitor evaluations."};
inline Counter anomaly_trainings{"belfry_anomaly_trainings_total", "Per-series models selected and trained."};
inline Counter anomaly_values{"belfry_anomaly_values_total", "Values evaluated by anomaly monitors."};
inline Timing anomaly_duration{"belfry_anomaly_duration_seconds", "Duration of anomaly monitor evaluations."};
inline Gauge anomaly_monitors{"belfry_anomaly_monitors", "Active anomaly monitors."};
inline Gauge anomaly_series{"belfry_anomaly_series", "Series tracked by anomaly monitors."};

}  // namespace belfry::alarm
