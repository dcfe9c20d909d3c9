#include "app/configuration/prometheus_file.h"

#include "app/configuration/file_report.h"
#include "base/file_signature.h"

namespace belfry::app {

ingest::scrape::ScrapeFile PrometheusFile::current() {
    const std::lock_guard lock(mutex_);
    std::string signature = signature_of_files({path_}) + signature_of_files(includes_);
    if (signature == signature_ || is_stream(path_)) return file_;
    signature_ = std::move(signature);
    ingest::scrape::ScrapeFile read;
    const bool is_valid = ingest::scrape::load_scrape_config(path_, read).ok();
    includes_ = read.includes;
    read.jobs.clear();
    read.shown.clear();
    if (is_valid || !was_valid_) file_ = std::move(read);
    was_valid_ = was_valid_ || is_valid;
    return file_;
}

ingest::scrape::TextPairs PrometheusFile::last_external_labels() {
    const std::lock_guard lock(mutex_);
    return file_.external_labels;
}

}  // namespace belfry::app
