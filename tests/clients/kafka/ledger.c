// Numbers from 0 on, each written to two topics in a transaction of its own, while the nodes of a cluster come and go. Then all
// are read: each has to be there once in both topics, in their order.
//   cc ledger.c -lrdkafka -o ledger && ./ledger HOST:PORT[,HOST:PORT...] SECONDS
#include <librdkafka/rdkafka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static const char *brokers;
static const char *const topics[] = {"debit", "credit"};

static void fail(const char *what, const char *why) {
    fprintf(stderr, "%s: %s\n", what, why);
    exit(1);
}

static rd_kafka_t *open_client(rd_kafka_type_t type, const char *const settings[][2]) {
    char why[512];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    rd_kafka_conf_set(conf, "bootstrap.servers", brokers, why, sizeof why);
    for (; (*settings)[0]; ++settings)
        if (rd_kafka_conf_set(conf, (*settings)[0], (*settings)[1], why, sizeof why)) fail("setting", why);
    rd_kafka_t *out = rd_kafka_new(type, conf, why, sizeof why);
    if (!out) fail("client", why);
    return out;
}

/// 1: done; 0: to be done again from the beginning of the transaction.
static int settled(rd_kafka_t *producer, rd_kafka_error_t *error, const char *what) {
    if (!error) return 1;
    if (rd_kafka_error_is_fatal(error)) fail(what, rd_kafka_error_string(error));
    if (!rd_kafka_error_txn_requires_abort(error)) fail(what, rd_kafka_error_string(error));
    rd_kafka_error_destroy(error);
    rd_kafka_error_t *aborted = rd_kafka_abort_transaction(producer, 60000);
    if (aborted) fail("abort", rd_kafka_error_string(aborted));
    return 0;
}

/// Returns when it is committed; every fifth number is cancelled once before.
static void write_number(rd_kafka_t *producer, int number) {
    char text[32];
    for (int attempt = 0;; ++attempt) {
        rd_kafka_error_t *begun = rd_kafka_begin_transaction(producer);
        if (begun) fail("begin", rd_kafka_error_string(begun));
        snprintf(text, sizeof text, "%d", number);
        for (int i = 0; i < 2; ++i)
            rd_kafka_producev(producer, RD_KAFKA_V_TOPIC(topics[i]), RD_KAFKA_V_PARTITION(0), RD_KAFKA_V_VALUE(text, strlen(text)),
                              RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_END);
        if (number % 5 == 0 && attempt == 0) {
            // While AddPartitionsToTxn waits for a new coordinator, librdkafka would abort a transaction that was never opened.
            // Like Kafka, Belfry answers INVALID_TXN_STATE, which is fatal.
            const rd_kafka_resp_err_t flushed = rd_kafka_flush(producer, 60000);
            if (flushed) fail("flush", rd_kafka_err2str(flushed));
            rd_kafka_error_t *aborted = rd_kafka_abort_transaction(producer, 60000);
            if (aborted) fail("abort", rd_kafka_error_string(aborted));
            continue;
        }
        rd_kafka_error_t *error;
        while ((error = rd_kafka_commit_transaction(producer, 60000)) && rd_kafka_error_is_retriable(error))
            rd_kafka_error_destroy(error);
        if (settled(producer, error, "commit")) return;
    }
}

static void read_numbers(const char *topic, int count) {
    const char *const settings[][2] = {{"group.id", "looks"}, {"enable.auto.commit", "false"}, {"enable.partition.eof", "true"}, {0, 0}};
    rd_kafka_t *consumer = open_client(RD_KAFKA_CONSUMER, settings);
    rd_kafka_topic_partition_list_t *places = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(places, topic, 0)->offset = RD_KAFKA_OFFSET_BEGINNING;
    rd_kafka_assign(consumer, places);
    int next = 0;
    int ended = 0;
    while (!ended) {
        rd_kafka_message_t *message = rd_kafka_consumer_poll(consumer, 30000);
        if (!message) fail("read", "nothing came");
        ended = message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF;
        if (!message->err) {
            char text[32] = {0};
            memcpy(text, message->payload, message->len < 31 ? message->len : 31);
            if (atoi(text) != next) {
                fprintf(stderr, "%s: %s where %d should be, at offset %ld\n", topic, text, next, (long)message->offset);
                exit(1);
            }
            ++next;
        }
        rd_kafka_message_destroy(message);
    }
    if (next != count) {
        fprintf(stderr, "%s: %d numbers, not %d\n", topic, next, count);
        exit(1);
    }
    rd_kafka_topic_partition_list_destroy(places);
    rd_kafka_consumer_close(consumer);
    rd_kafka_destroy(consumer);
}

int main(int argc, char **argv) {
    if (argc < 3) return 2;
    brokers = argv[1];
    const time_t end = time(NULL) + atoi(argv[2]);
    const char *const settings[][2] = {{"transactional.id", "ledger"}, {"transaction.timeout.ms", "30000"}, {0, 0}};
    rd_kafka_t *producer = open_client(RD_KAFKA_PRODUCER, settings);
    rd_kafka_error_t *error = rd_kafka_init_transactions(producer, 60000);
    if (error) fail("init", rd_kafka_error_string(error));
    int count = 0;
    while (time(NULL) < end)
        write_number(producer, count++);
    rd_kafka_destroy(producer);
    for (int i = 0; i < 2; ++i)
        read_numbers(topics[i], count);
    printf("%d transactions\n", count);
    return 0;
}
