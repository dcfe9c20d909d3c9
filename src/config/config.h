#pragma once

#include "alarm/anomaly/anomaly_config.h"
#include "alarm/desk/desk_config.h"
#include "alarm/rules/query_config.h"
#include "alarm/rules/rules_config.h"
#include "alarm/threshold/threshold_config.h"
#include "alarm/transform/transform_config.h"
#include "api/auth/auth_config.h"
#include "api/identity/identity_config.h"
#include "api/prometheus/bulk_config.h"
#include "capture/capture_config.h"
#include "catalog/alarm_store_config.h"
#include "catalog/catalog_config.h"
#include "cluster/links/cluster_config.h"
#include "config/server_config.h"
#include "entity/entity_config.h"
#include "fleet/fleet_config.h"
#include "forward/forward_config.h"
#include "http/http_config.h"
#include "ingest/agent/agent_config.h"
#include "ingest/files/files_config.h"
#include "ingest/fluent/fluent_config.h"
#include "ingest/gelf/gelf_config.h"
#include "ingest/graphite/graphite_config.h"
#include "ingest/host/listener.h"
#include "ingest/jaeger/jaeger_config.h"
#include "ingest/journald/journald_config.h"
#include "ingest/logs/log_config.h"
#include "ingest/metric/writer.h"
#include "ingest/monasca/monasca_config.h"
#include "ingest/otlp/otlp_config.h"
#include "ingest/scrape/scraper_config.h"
#include "ingest/self/listener.h"
#include "ingest/statsd/statsd_config.h"
#include "ingest/syslog/syslog_config.h"
#include "ingest/traces/span_config.h"
#include "ingest/traces/span_limits_config.h"
#include "ingest/traces/span_rules_config.h"
#include "ingest/xray/xray_config.h"
#include "journal/segment_log.h"
#include "kafka/kafka_config.h"
#include "notify/notify_config.h"
#include "query/budget.h"
#include "queue/queue.h"
#include "shard/config/shard_config.h"
#include "store/blob/blob_store_config.h"
#include "store/log/log_store_config.h"
#include "store/metric/metric_store_config.h"
#include "store/trace/trace_store_config.h"

namespace belfry::config {

/// Everything that can be configured; const after start. A key of the table in keys.cpp fills each field; `load`
/// settles what follows from others.
struct Config {
    ServerConfig server;
    api::AuthConfig auth;
    api::IdentityConfig identity;
    http::HttpConfig http;
    journal::JournalConfig journal;
    queue::QueueConfig queue;
    ingest::MetricConfig metric;
    ingest::otlp::OtlpConfig otlp;
    ingest::SpanConfig span;
    ingest::LogConfig logs;
    ingest::host::HostConfig host;
    ingest::self::SelfConfig self;
    ingest::graphite::GraphiteConfig graphite;
    ingest::statsd::StatsdConfig statsd;
    ingest::monasca::MonascaConfig monasca;
    ingest::agent::AgentConfig agent;
    alarm::TransformConfig transform;
    ingest::scrape::ScraperConfig scrape;
    store::MetricStoreConfig metric_store;
    store::TraceStoreConfig trace_store;
    store::LogStoreConfig log_store;
    query::BudgetLimits query;
    alarm::RulesConfig rules;
    notify::NotifyConfig notify;
    alarm::QueryAlarmConfig query_alarms;
    alarm::AnomalyConfig anomaly;
    api::BulkConfig bulk;
    forward::ForwardConfig forward;
    catalog::CatalogConfig catalog;
    catalog::AlarmStoreConfig alarms;
    alarm::DeskConfig alarm_desk;
    alarm::ThresholdConfig threshold;
    ingest::jaeger::JaegerConfig jaeger;
    ingest::xray::XrayConfig xray;
    kafka::KafkaConfig kafka;
    ingest::SpanRulesConfig span_rules;
    ingest::SpanLimitsConfig span_limits;
    store::BlobStoreConfig blob_store;
    ingest::syslog::SyslogConfig syslog;
    ingest::files::FilesConfig files;
    ingest::journald::JournaldConfig journald;
    ingest::fluent::FluentConfig fluent;
    ingest::gelf::GelfConfig gelf;
    cluster::ClusterConfig cluster;
    capture::CaptureConfig capture;
    fleet::FleetConfig fleet;
    shard::ShardConfig shards;
    entity::EntityConfig entities;
};

}  // namespace belfry::config
