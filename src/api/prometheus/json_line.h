#pragma once

#include "base/warnings.h"
#include "model/exemplar.h"
#include "model/histogram.h"
#include "model/labels.h"

#include <span>
#include <string>

namespace belfry::api {

// Parts of the lines that /api/v1/import takes (ingest/json_lines/decode.h has the form).

/// `{"metric":{...}`: the object stays open.
void append_json_metric(std::string& out, model::LabelsView labels);
void append_json_value(std::string& out, double value);
void append_json_histogram(std::string& out, const model::Histogram& histogram);
/// A whole line without samples.
void append_json_exemplars(std::string& out, model::LabelsView series, std::span<const model::Exemplar> exemplars);
/// Ends the collection, and appends a line `{"warning":"..."}` for each.
void append_json_warnings(std::string& out, Warnings& warnings);

}  // namespace belfry::api
