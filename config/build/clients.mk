# Real clients, proxies and peers, and the tests that run them against the server.

# $(call unpack,DIRECTORY,PACKAGES): Debian packages are unpacked, not installed, so that no service starts on the machine.
# apt adds the dependencies that this machine lacks, except glibc, which must match the installed loader.
# /lib, /bin and /sbin go below usr, where Debian 13 has them.
unpack = rm -rf $(1)/packages && mkdir -p $(1)/packages && (cd $(1)/packages && \
  plan=$$(apt-get install --simulate --no-install-recommends $(2)) && \
  apt-get -q download $(2) $$(echo "$$plan" | awk '$$1 == "Inst" && $$2 !~ /^libc(6|-)/ { print $$2 }') >/dev/null && \
  for p in *.deb; do dpkg-deb --fsys-tarfile $$p | tar x -C .. --transform 's,^\./\(lib\|s\?bin\)/,./usr/\1/,S' || exit; done) && \
  touch $@

PEERS := build/peers/usr/bin/prometheus-alertmanager
$(PEERS): | build/deps.stamp
	@$(call unpack,build/peers,prometheus prometheus-alertmanager prometheus-node-exporter victoria-metrics python3-prometheus-client)
PROXIES := build/proxies/usr/sbin/nginx
$(PROXIES): | build/deps.stamp
	@$(call unpack,build/proxies,nginx haproxy caddy stunnel4)
RSYSLOG := build/rsyslog/usr/sbin/rsyslogd
$(RSYSLOG): | build/deps.stamp
	@$(call unpack,build/rsyslog,rsyslog)
JOURNAL := build/journal/usr/lib/systemd/systemd-journal-remote
$(JOURNAL): | build/deps.stamp
	@$(call unpack,build/journal,systemd-journal-remote)
REDIS := build/redis/usr/bin/redis-server
$(REDIS): | build/deps.stamp
	@$(call unpack,build/redis,redis-server redis-tools)

NODE_CLIENTS := $(patsubst %,tests/clients/%/node_modules/.package-lock.json,otel-metrics otel-traces kafka logs mcp shop)
tests/clients/otel-traces/node_modules/.package-lock.json: NPM_FLAGS := --omit=optional
# tracers that Debian does not have
PYTHON_TRACERS := build/python-tracers
$(PYTHON_TRACERS)/installed: tests/clients/otel-traces/requirements.txt tests/clients/otel-traces/requirements-thrift.txt | build/test-deps.stamp
	@rm -rf $(@D) && /usr/bin/python3 -m pip install -q --root-user-action=ignore --target $(@D) -r $< && \
	  /usr/bin/python3 -m pip install -q --root-user-action=ignore --target $(@D)/thrift -r $(word 2,$^) && touch $@

.PHONY: client-test
CLIENT_INPUTS := $(PEERS) $(NODE_CLIENTS) $(PYTHON_TRACERS)/installed $(RSYSLOG) $(JOURNAL) $(REDIS)
CLIENT_SECONDS ?= 20
client-test: release test-deps $(CLIENT_INPUTS)
	@PATH="$$PWD/build/peers/usr/bin:$$PWD/build/rsyslog/usr/sbin:$$PWD/build/journal/usr/lib/systemd:$$PATH" BELFRY=build/release/belfry \
	  PYTHON_TRACERS=$(PYTHON_TRACERS) python3 tests/e2e/run_clients.py --seconds $(CLIENT_SECONDS) $(call report,4-clients)

## clients: OpenTelemetry's SDKs and zero-code agents for Python, Java and Go, Datadog's and X-Ray's for Python, Kafka's clients, and Jaeger's and Zipkin's pages, from their own registries, against the server
.PHONY: clients
SDKS := build/sdks
SDK_PROGRAMS := tests/clients/otel-sdks
JAVA_AGENT := 2.34.0
$(SDKS)/python/.installed: $(SDK_PROGRAMS)/requirements.txt
	@python3 -m venv $(@D) && $(@D)/bin/pip -q install --disable-pip-version-check -r $< && touch $@
$(SDKS)/java/opentelemetry-javaagent.jar:
	@mvn -q dependency:copy -Dartifact=io.opentelemetry.javaagent:opentelemetry-javaagent:$(JAVA_AGENT) -DoutputDirectory=$(SDKS)/java -Dmdep.stripVersion=true
$(SDKS)/java/Shop.class: $(SDK_PROGRAMS)/Shop.java | $(SDKS)/java/opentelemetry-javaagent.jar
	@javac -d $(@D) $<
$(SDKS)/go/shop: $(wildcard $(SDK_PROGRAMS)/go/*)
	@cd $(SDK_PROGRAMS)/go && go build -o "$(CURDIR)/$@" .
KAFKA_PROGRAMS := tests/clients/kafka
$(SDKS)/kafka/.installed: $(KAFKA_PROGRAMS)/newer/pom.xml
	@mvn -q -f $< dependency:copy-dependencies -DoutputDirectory="$(CURDIR)/$(@D)" && touch $@
$(SDKS)/kafka-python/.installed:
	@python3 -m venv $(@D) && $(@D)/bin/pip -q install --disable-pip-version-check 'kafka-python>=3' && touch $@
$(SDKS)/go/kafka: $(wildcard $(KAFKA_PROGRAMS)/go/*)
	@cd $(KAFKA_PROGRAMS)/go && go build -o "$(CURDIR)/$@" .
KAFKA_CLIENTS := $(SDKS)/kafka/.installed $(SDKS)/kafka-python/.installed $(SDKS)/go/kafka
KAFKA_ORACLE := BELFRY=build/release/belfry SDKS=$(SDKS) python3 tests/e2e/kafka_oracle/run.py
KAFKA_APPLICATIONS := for tests in applications tools; do BELFRY=build/release/belfry SDKS=$(SDKS) python3 tests/e2e/kafka_$$tests.py || exit; done
# jaeger-query has Jaeger's pages inside
TRACE_PAGES := build/trace-pages
$(TRACE_PAGES)/bin/jaeger-query:
	@micromamba create -q -y -p $(TRACE_PAGES) -c conda-forge jaeger-query=1.31.0 >/dev/null
$(TRACE_PAGES)/zipkin-lens/index.html: | $(TRACE_PAGES)/bin/jaeger-query
	@mvn -q dependency:copy -Dartifact=io.zipkin:zipkin-lens:3.5.1 -DoutputDirectory=$(TRACE_PAGES) -Dmdep.stripVersion=true
	@cd $(TRACE_PAGES) && jar xf zipkin-lens.jar zipkin-lens && touch zipkin-lens/index.html
clients: release alertmanager-oracle import-oracle pxapi-test capture-clients $(KAFKA_CLIENTS) $(SDKS)/python/.installed $(SDKS)/java/Shop.class $(SDKS)/go/shop $(TRACE_PAGES)/bin/jaeger-query $(TRACE_PAGES)/zipkin-lens/index.html
	@BELFRY=build/release/belfry SDKS=$(SDKS) python3 tests/e2e/sdk_clients.py
	@BELFRY=build/release/belfry SDKS=$(SDKS) python3 tests/e2e/kafka_newer_clients.py
	@$(KAFKA_ORACLE)
	@$(KAFKA_APPLICATIONS)
	@BELFRY=build/release/belfry PAGES=$(TRACE_PAGES) node tests/clients/trace-pages/run.mjs

## pxapi-test: Pixie's Python client against the server, on loopback; part of clients
.PHONY: pxapi-test
# pxapi pins grpcio and protobuf, so it has an environment of its own
$(SDKS)/pxapi/.installed: tests/clients/pxapi/requirements.txt
	@python3 -m venv $(@D) && $(@D)/bin/pip -q install --disable-pip-version-check -r $< && touch $@
pxapi-test: release $(SDKS)/pxapi/.installed
	@BELFRY=build/release/belfry $(SDKS)/pxapi/bin/python -B tests/clients/pxapi/run.py

## capture-clients: eBPF capture of Go, gRPC, PHP-FPM, PostgreSQL, MariaDB and Redis in a network namespace; part of clients
.PHONY: capture-clients
POSTGRESQL = $(shell apt-cache depends postgresql | grep -om1 'postgresql-[0-9]\+')
DATABASES := build/databases/usr/sbin/mariadbd
$(DATABASES): | build/deps.stamp
	@$(call unpack,build/databases,$(POSTGRESQL) $(subst -,-client-,$(POSTGRESQL)) mariadb-server-core mariadb-client-core \
	  redis-server redis-tools)
build/capture-go/goshop: $(wildcard tests/clients/capture/go/*)
	@cd tests/clients/capture/go && go build -o "$(CURDIR)/$@" .
PHP_FPM := build/php/.unpacked
$(PHP_FPM): | build/deps.stamp
	@$(call unpack,build/php,php-fpm)
build/capture-go/tlsload: tests/clients/capture/go/tlsload/main.go
	@cd tests/clients/capture/go && CGO_ENABLED=0 go build -ldflags='-s -w' -o "$(CURDIR)/$@" ./tlsload
capture-clients: release test-deps $(DATABASES) $(PHP_FPM) build/capture-go/goshop build/capture-go/tlsload
	@BELFRY=build/release/belfry python3 tests/e2e/capture_clients.py $(ARGS)

## pixie-library: run Pixie's script library against the server (SCRIPTS=the directory src/pxl_scripts of a Pixie checkout)
.PHONY: pixie-library
pixie-library: release
	@BELFRY=build/release/belfry python3 tests/clients/pixie_library.py $(SCRIPTS)

## kafka-oracle: the same random requests to Belfry and to Apache Kafka, with the responses compared; part of clients (ARGS="--first-seed 100 --seeds 50")
.PHONY: kafka-oracle
kafka-oracle: release $(SDKS)/kafka/.installed
	@$(KAFKA_ORACLE) $(ARGS)

## alertmanager-oracle: the same rules and routing to Prometheus with Alertmanager and to Belfry, with each integration's requests compared; part of clients
.PHONY: alertmanager-oracle
# Debian's Alertmanager lacks six of the integrations.
ALERTMANAGER_VERSION := 0.31.1
ALERTMANAGER := $(SDKS)/alertmanager-$(ALERTMANAGER_VERSION)/alertmanager
$(SDKS)/alertmanager-%/alertmanager:
	@GOBIN="$(CURDIR)/$(@D)" CGO_ENABLED=0 go install -gcflags='all=-N -l -dwarf=false' \
	  -ldflags='-s -w' github.com/prometheus/alertmanager/cmd/alertmanager@v$*
alertmanager-oracle: release $(PEERS) $(ALERTMANAGER)
	@BELFRY=build/release/belfry PROMETHEUS=build/peers/usr/bin/prometheus ALERTMANAGER=$(ALERTMANAGER) python3 -B tests/e2e/alertmanager_oracle/run.py

## import-oracle: imports a real Prometheus and compares over 100 queries; VictoriaMetrics reads the export; part of clients
.PHONY: import-oracle
import-oracle: release $(PEERS)
	@PATH="$$PWD/build/peers/usr/bin:$$PATH" BELFRY=build/release/belfry python3 -B tests/e2e/import_oracle.py

## kafka-applications: Kafka Streams, Connect, MirrorMaker 2 and Kafka's tools across restarts and failovers; part of clients
.PHONY: kafka-applications
kafka-applications: release $(SDKS)/kafka/.installed
	@$(KAFKA_APPLICATIONS)

## test-kubernetes: service discovery, the Helm chart and the operator against a real Kubernetes control plane (as root; needs micromamba)
.PHONY: test-kubernetes
KUBERNETES := build/kubernetes
$(KUBERNETES)/bin/helm:
	@micromamba create -q -y -p $(KUBERNETES) -c conda-forge kubernetes-server=1.34 kubernetes-helm=4 etcd prometheus=2.34 >/dev/null
test-kubernetes: release test-deps $(KUBERNETES)/bin/helm
	@BELFRY=build/release/belfry BELFRY_KUBERNETES=$(KUBERNETES) TEST_JOBS=1 python3 tests/e2e/run.py kubernetes_cluster_test kubernetes_chart_test kubernetes_drills_test kubernetes_monitoring_test

## test-grafana: compares the panels of the Grafana dashboards in DASHBOARDS=directory with Grafana's own library
.PHONY: test-grafana
GRAFANA_PACKAGES ?= build/grafana
$(GRAFANA_PACKAGES)/node_modules:
	@npm install --silent --ignore-scripts --prefix $(GRAFANA_PACKAGES) @grafana/data@11.6.1 react@18 react-dom@18
test-grafana: $(GRAFANA_PACKAGES)/node_modules web/node_modules/.package-lock.json
	@web/node_modules/.bin/esbuild web/test/grafana/compare.ts --bundle --format=esm --platform=node --log-level=warning --outfile=$(GRAFANA_PACKAGES)/compare.mjs
	@TZ=UTC GRAFANA_PACKAGES=$(abspath $(GRAFANA_PACKAGES)) node $(GRAFANA_PACKAGES)/compare.mjs "$(or $(DASHBOARDS),$(error Set DASHBOARDS to a directory of Grafana dashboards))"

## test-s3: the S3 client, backups and archives against SeaweedFS, in a network namespace (as root); BUILD=release tests the release
.PHONY: test-s3
SEAWEEDFS := build/seaweedfs/bin/weed
$(SEAWEEDFS):
	@micromamba create -q -y -p "$(CURDIR)/build/seaweedfs" -c conda-forge seaweedfs=4.18 >/dev/null
test-s3: $(BUILD) $(SEAWEEDFS)
	@$(MAKE) unit M=s3
	@BELFRY=$(BIN) python3 tests/e2e/s3_seaweedfs.py "$(abspath $(SEAWEEDFS))" $(OUT)/unit-tests-selected

## test-shards: sharded mode on Apache Kafka and SeaweedFS, in a network namespace (as root)
.PHONY: test-shards
test-shards: release $(SEAWEEDFS) $(SDKS)/kafka/.installed
	@BELFRY=build/release/belfry python3 tests/e2e/shards_kafka.py "$(abspath $(SEAWEEDFS))" $(SDKS)/kafka
