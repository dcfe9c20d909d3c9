#pragma once

#include "base/counter.h"

namespace belfry::shard {

inline Gauge shards_owned("belfry_shards_owned", "Shards that this node serves.");
inline Gauge shard_readers("belfry_shard_readers", "Shards that this node keeps open for queries without owning them.");
inline CounterFamily shard_leader_tasks_total{"belfry_shard_leader_tasks_total",
                                              "Scrapes and rule queries that this node has processed for the leader.",
                                              {"task"}};
inline Gauge shards_failing(
    "belfry_shards_failing",
    "Shards of this node whose checkpoints, ingestion or forwarding fail; at least 1 while Kafka rejects its writes.");
inline Gauge shard_backup_failing("belfry_shard_backup_failing", "1 while the scheduled backup fails on this node.");
inline Gauge shards_unavailable("belfry_shards_unavailable", "Shards that no node serves.");
inline Counter shard_produced_bytes_total(
    "belfry_shard_produced_bytes_total",
    "Bytes of records that Kafka has acknowledged, with samples counted before compression.");
inline Counter shard_consumed_bytes_total(
    "belfry_shard_consumed_bytes_total",
    "Bytes of records that this node's shards have applied, with samples counted before compression.");
inline Counter shard_rejected_samples_total(
    "belfry_shard_rejected_samples_total",
    "Acknowledged samples that a shard has rejected, usually because of a series limit.");
inline Counter shard_checkpoints_total("belfry_shard_checkpoints_total", "Checkpoints published by this node.");
inline Counter shard_uploaded_bytes_total("belfry_shard_uploaded_bytes_total", "Bytes of uploaded shard files.");
inline Counter shard_downloaded_bytes_total("belfry_shard_downloaded_bytes_total", "Bytes of downloaded shard files.");
inline Gauge shard_cache_bytes("belfry_shard_cache_bytes", "Disk space of the compacted files of this node's shards.");
inline Counter shard_cache_misses_total("belfry_shard_cache_misses_total",
                                        "Range requests for data that was not on the local disk.");
inline Counter shard_throttled_downloads_total(
    "belfry_shard_throttled_downloads_total",
    "Downloads that a query has retried because the bucket throttles requests.");
inline Counter shard_cache_evictions_total("belfry_shard_cache_evictions_total", "Files evicted from the local disk.");
inline Counter shard_read_bytes_total("belfry_shard_read_bytes_total", "Bytes that queries have received from shards.");

}  // namespace belfry::shard
