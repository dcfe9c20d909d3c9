# Benchmarks, alone and beside peers. docs/internals/performance.md has the results.
BENCHES := $(patsubst tests/bench/%_bench.cpp,%,$(sort $(wildcard tests/bench/*_bench.cpp)))

# Current releases of the peers, built with Go 1.26. Prometheus is built without its service discovery plugins.
GO_PEERS := $(SDKS)/peers
GO_PEER_prometheus := -tags remove_all_sd github.com/prometheus/prometheus/cmd/prometheus@v0.316.0
GO_PEER_victoria-metrics := github.com/VictoriaMetrics/VictoriaMetrics/app/victoria-metrics@v1.151.0
GO_PEER_victoria-logs := github.com/VictoriaMetrics/VictoriaLogs/app/victoria-logs@v1.52.2
# the newest release whose module includes its web UI
GO_PEER_alertmanager := github.com/prometheus/alertmanager/cmd/alertmanager@v0.31.1
$(GO_PEERS)/%:
	@GOBIN="$(CURDIR)/$(@D)" go install $(GO_PEER_$*)
# Jaeger 2.12. `go install` rejects its module because of a replace directive.
JAEGER := github.com/jaegertracing/jaeger/cmd/jaeger
$(GO_PEERS)/jaeger:
	@rm -rf $@-module && mkdir -p $@-module && cd $@-module && go mod init peer && go get -tool $(JAEGER)@v1.75.0 && go build -o ../jaeger $(JAEGER)
BENCH_INPUTS_metrics := $(GO_PEERS)/prometheus $(GO_PEERS)/victoria-metrics
BENCH_INPUTS_traces := $(GO_PEERS)/jaeger
BENCH_INPUTS_logs := $(GO_PEERS)/victoria-logs
BENCH_INPUTS_cluster := build/peers/usr/sbin/nats-server build/bench/kafka-load

## bench-peers: Belfry beside Prometheus and VictoriaMetrics on the same loads; needs Go (ARGS="--loads steady --scale 0.2")
##   B=traces: traces beside Jaeger, and VictoriaTraces if victoria-traces is on PATH; needs Go (ARGS="--spans 1000000")
##   B=logs: logs beside VictoriaLogs; needs Go (ARGS="--mb 512")
##   B=cluster: topics on three nodes beside NATS JetStream (ARGS="--mb 1024")
.PHONY: bench-peers
bench-peers: release $(BENCH_INPUTS_$(or $(B),metrics))
	@+$(if $(filter traces logs,$(B)),$(call build,release,build/release/bench-$(B:%s=%)_load))
	@PATH="$$PWD/$(GO_PEERS):$$PWD/build/peers/usr/sbin:$$PATH" python3 tests/bench/peers/$(or $(filter traces logs cluster,$(B)),compare).py $(ARGS)
build/peers/usr/sbin/nats-server: | $(PEERS)
	@$(call unpack,build/peers,nats-server)
build/bench/kafka-load: tests/bench/kafka_load.cpp | build/test-deps.stamp
	@mkdir -p $(@D) && g++ -O2 -std=c++23 $< -lrdkafka -o $@

## bench-nodes: a node's start with 10 GiB of log, and the pause of writes when the leader is killed, with a million series (ARGS="--gib 2")
.PHONY: bench-nodes
bench-nodes: release build/bench/kafka-load
	@BELFRY=build/release/belfry python3 tests/bench/nodes.py $(ARGS)

## bench-kafka: topics beside Apache Kafka and NATS JetStream, about five minutes (ARGS="--peers belfry,nats-synced")
.PHONY: bench-kafka
NATS_VERSION := v2.15.3
$(SDKS)/go/nats-server:
	@GOBIN="$(CURDIR)/$(@D)" go install github.com/nats-io/nats-server/v2@$(NATS_VERSION)
build/bench/nats-load: tests/bench/nats_load.cpp
	@mkdir -p $(@D) && g++ -O2 -std=c++23 $< -o $@
bench-kafka: release build/bench/kafka-load build/bench/nats-load $(SDKS)/kafka/.installed $(SDKS)/go/nats-server
	@python3 tests/bench/peers/kafka.py $(ARGS)

## bench-alarms: a storm of 100,000 alarms to a webhook, the same with kill -9, sample to webhook; needs Go (ARGS="--alarms 20000")
.PHONY: bench-alarms
bench-alarms: release $(GO_PEERS)/prometheus $(GO_PEERS)/alertmanager
	@mkdir -p build/bench && g++ -O2 -std=c++23 tests/bench/alarms/sink.cpp -o build/bench/alarm-sink
	@PATH="$$PWD/$(GO_PEERS):$$PATH" BELFRY=build/release/belfry python3 tests/bench/alarms/storm.py $(ARGS)

## bench-history: time and peak memory of export and import at two sizes (ARGS="--scales 1 10")
.PHONY: bench-history
bench-history: release
	@BELFRY=build/release/belfry python3 -B tests/bench/history.py $(ARGS)

## bench-pxl: PxL filters and group-bys on one core beside single-threaded DuckDB
.PHONY: bench-pxl
$(SDKS)/duckdb/.installed:
	@python3 -m venv $(@D) && $(@D)/bin/pip -q install --disable-pip-version-check 'duckdb==2.0.1' && touch $@
bench-pxl: deps $(SDKS)/duckdb/.installed
	@+$(call build,release,build/release/bench-pxl)
	@$(SDKS)/duckdb/bin/python tests/bench/peers/pxl.py build/release/bench-pxl

## bench-capture: the CPU cost, drops, peak memory and script latency of eBPF capture, in a network namespace (ARGS="--rounds 5")
.PHONY: bench-capture
build/bench/capture-load: tests/bench/capture/load.cpp
	@mkdir -p $(@D) && g++ -O2 -std=c++23 $< -o $@
bench-capture: release build/bench/capture-load
	@BELFRY=build/release/belfry python3 tests/bench/capture/run.py $(ARGS)
	@BELFRY=build/release/belfry python3 tests/bench/capture/bodies.py

## bench: every speed and size that docs/internals/performance.md quotes; B=name for one of them
.PHONY: bench
bench: deps
	@+$(call build,release,binary $(patsubst %,build/release/bench-%,$(if $(B),$(filter-out idle,$(B)),$(BENCHES))))
	@for b in $(if $(B),$(filter-out idle,$(B)),$(BENCHES)); do build/release/bench-$$b || exit 1; done
	@$(if $(filter idle,$(or $(B),idle)),BELFRY=build/release/belfry python3 tests/bench/peers/idle.py 30)

## bench-idle: disk writes, wake-ups, memory and uplink of an idle server and both agent modes; needs root (BELFRY=path, ARGS=--help)
.PHONY: bench-idle
bench-idle: $(if $(BELFRY),,release)
	@BELFRY=$(or $(BELFRY),build/release/belfry) python3 -B tests/bench/idle_footprint.py $(ARGS)

## bench-libraries: our protobuf reader and hash table beside packaged ones
.PHONY: bench-libraries
LIBRARY_PACKAGES := libprotozero-dev robin-map-dev libabsl-dev
bench-libraries: deps
	$(call install_packages,$(LIBRARY_PACKAGES),build/library-deps.stamp)
	@mkdir -p build/release
	@g++ -std=c++23 -O2 -w -Isrc $(THIRD_PARTY_INCLUDES) -include src/base/std.h tests/bench/libraries.cpp -o build/release/bench-libraries \
	  $(DOWNLOADS)/fmtlib/src/format.cc src/base/hash.cpp -labsl_raw_hash_set -labsl_hash -pthread && build/release/bench-libraries

# A benchmark's own loops and generators are optimized like the data path.
BENCH_OBJECTS := $(patsubst %.cpp,$(OUT)/%.o,$(wildcard tests/bench/*.cpp tests/support/*.cpp))
$(BENCH_OBJECTS): private LEVEL = $(HOT)
$(BENCH_OBJECTS): $(call pch,$(HOT))
$(OUT)/bench-promql: $(OUT)/tests/support/memory_source.o
$(OUT)/bench-logs: $(OUT)/tests/support/temp_dir.o
$(OUT)/bench-trace_store $(OUT)/bench-trace_read $(OUT)/bench-trace_load $(OUT)/bench-traceql $(OUT)/bench-trend: $(OUT)/tests/support/shop_spans.o
$(OUT)/bench-%_load: $(OUT)/tests/bench/%_load.o $(OBJECTS) $(OUT)/web.o | $(BUILT_LIBRARIES)
	@$(LINK) -o $@ $^ $(LDLIBS)
$(OUT)/bench-%: $(OUT)/tests/bench/%_bench.o $(OBJECTS) $(OUT)/web.o | $(BUILT_LIBRARIES)
	@$(LINK) -o $@ $^ $(LDLIBS)

## bench-events: the CPU time that events and error tracking add to ingestion (ARGS="--exceptions 20")
.PHONY: bench-events
bench-events: release
	@BELFRY=build/release/belfry python3 tests/bench/events.py $(ARGS)

## bench-two-builds: ingestion CPU time beside another program, such as a release without hardening (ARGS=path)
.PHONY: bench-two-builds
bench-two-builds: release
	@BELFRY=build/release/belfry python3 -B tests/bench/two_builds.py $(ARGS)

## bench-kubernetes: the memory and CPU time of object state and events for 5,000 pods (ARGS=--help)
.PHONY: bench-kubernetes
bench-kubernetes: release
	@BELFRY=build/release/belfry python3 tests/bench/kubernetes_state.py $(ARGS)

## bench-anomaly-accuracy: the default detector on labelled series (ARGS=--help); bench-anomaly-load: its cost for 10,000 series
.PHONY: bench-anomaly-accuracy bench-anomaly-load
bench-anomaly-accuracy bench-anomaly-load: release
	@BELFRY=build/release/belfry python3 -B tests/bench/$(subst -,_,$(@:bench-%=%)).py $(ARGS)

## bench-alarm-storm: notification and write latency while 1,000 alarms fire, with root-cause analysis on and off
.PHONY: bench-alarm-storm
bench-alarm-storm: release
	@BELFRY=build/release/belfry python3 tests/bench/alarm_storm.py $(ARGS)

## bench-uptime: 5,000 uptime checks a minute on loopback, a fifth of which hang; about three minutes (ARGS="--hanging 1")
.PHONY: bench-uptime
bench-uptime: release
	@BELFRY=build/release/belfry python3 tests/bench/uptime.py $(ARGS)

## bench-resources: applies 5,000 resources in one transaction
.PHONY: bench-resources
bench-resources: release
	@BELFRY=build/release/belfry python3 tests/bench/resources.py $(ARGS)

## bench-entities: the entity index with 1,000 services and 10,000 pods that are replaced daily
.PHONY: bench-entities
bench-entities: release
	@BELFRY=build/release/belfry python3 tests/bench/entities.py

## bench-services: the services API after an hour of spans from 1,000 services (ARGS="--services 100")
.PHONY: bench-services
bench-services: release
	@BELFRY=build/release/belfry python3 -B tests/bench/services.py $(ARGS)

## bench-insights: root-cause analysis of 100,000 series, a million spans and 1 GB of logs (ARGS="--data DIR")
.PHONY: bench-insights
bench-insights: release
	@BELFRY=build/release/belfry python3 -B tests/bench/insights.py $(ARGS)

## bench-fleet: one server with 1,000 simulated agents, and the footprint of an agent
.PHONY: bench-fleet
bench-fleet: release
	@BELFRY=build/release/belfry python3 tests/bench/fleet.py

## bench-shards: CPU time per sample, log line and span on a single node, and on three and six sharded nodes
.PHONY: bench-shards
bench-shards: release
	@BELFRY=build/release/belfry python3 -B tests/bench/shards.py

## bench-shards-cold: 28-day queries of data that is only in a bucket with 30 ms of latency
.PHONY: bench-shards-cold
bench-shards-cold: release
	@BELFRY=build/release/belfry python3 -B tests/bench/shards_cold.py

## bench-shards-leader: the leader's CPU time for scrapes and rules, with and without shards.delegate
.PHONY: bench-shards-leader
bench-shards-leader: release
	@BELFRY=build/release/belfry python3 -B tests/bench/shards_leader.py

## bench-month: queries over a month and a year of metrics beside VictoriaMetrics, 5 GiB of logs, a week of traces,
##   the cost of span metrics, and every page at 30 and 90 days; needs Go
.PHONY: bench-month
build/bench/loadgen: tests/bench/peers/loadgen.cpp | build/deps.stamp
	@mkdir -p $(@D) && g++ -O2 -std=c++23 $< -lsnappy -pthread -o $@
bench-month: release test-deps build/bench/loadgen $(GO_PEERS)/victoria-metrics
	@for signal in metrics logs traces derived pages; do BELFRY=build/release/belfry python3 -B tests/bench/month/$$signal.py || exit; done
	@python3 -B tests/bench/month/metrics.py --peer $(GO_PEERS)/victoria-metrics
