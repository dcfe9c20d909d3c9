// A producer that goes on while its server is killed and started again, by librdkafka. It tells what it was promised:
//   faults HOST:PORT TOPIC plain|idempotent|transactions SECONDS
// One line each: "ack VALUE OFFSET"; of transactions "committed FIRST LAST", "cancelled FIRST LAST" or "unknown FIRST LAST".
#include <librdkafka/rdkafka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static int transactional;

static void on_answer(rd_kafka_t *producer, const rd_kafka_message_t *message, void *opaque) {
    (void)producer;
    (void)opaque;
    if (!message->err && !transactional)
        printf("ack %.*s %lld\n", (int)message->len, (const char *)message->payload, (long long)message->offset);
}

static rd_kafka_t *open_producer(const char *server, const char *mode) {
    char why[512];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    const char *const settings[][2] = {{"bootstrap.servers", server},
                                       {"log_level", "0"},
                                       {"linger.ms", "2"},
                                       {"reconnect.backoff.max.ms", "200"},
                                       {"message.timeout.ms", "60000"},
                                       {"transaction.timeout.ms", "60000"},
                                       {"enable.idempotence", strcmp(mode, "plain") ? "true" : "false"},
                                       {"transactional.id", transactional ? "faults" : ""}};
    for (size_t i = 0; i < sizeof settings / sizeof *settings; ++i) {
        if (!*settings[i][1] || (!transactional && !strncmp(settings[i][0], "transaction", 11))) continue;
        if (rd_kafka_conf_set(conf, settings[i][0], settings[i][1], why, sizeof why)) {
            fprintf(stderr, "%s\n", why);
            exit(2);
        }
    }
    rd_kafka_conf_set_dr_msg_cb(conf, on_answer);
    rd_kafka_t *out = rd_kafka_new(RD_KAFKA_PRODUCER, conf, why, sizeof why);
    while (out && transactional) {
        rd_kafka_error_t *error = rd_kafka_init_transactions(out, 20000);
        if (!error) break;
        const int again = rd_kafka_error_is_retriable(error);
        if (!again) fprintf(stderr, "init: %s\n", rd_kafka_error_string(error));
        rd_kafka_error_destroy(error);
        if (!again) exit(2);
    }
    return out;
}

static void produce(rd_kafka_t *producer, const char *topic, long value) {
    char text[32];
    snprintf(text, sizeof text, "%ld", value);
    while (rd_kafka_producev(producer, RD_KAFKA_V_TOPIC(topic), RD_KAFKA_V_PARTITION(0),
                             RD_KAFKA_V_VALUE(text, strlen(text)), RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
                             RD_KAFKA_V_END) == RD_KAFKA_RESP_ERR__QUEUE_FULL)
        rd_kafka_poll(producer, 10);
}

int main(int argc, char **argv) {
    if (argc != 5) return 2;
    transactional = !strcmp(argv[3], "transactions");
    rd_kafka_t *producer = open_producer(argv[1], argv[3]);
    const time_t end = time(NULL) + atoi(argv[4]);
    long value = 0;
    const long rounds_min = 40;  // on a slow machine, the restarts take most of the time
    for (long round = 0; round < rounds_min || time(NULL) < end; ++round) {
        const long first = value;
        rd_kafka_error_t *error = transactional ? rd_kafka_begin_transaction(producer) : NULL;
        for (int i = 0; i < 5 && !error; ++i)
            produce(producer, argv[2], value++);
        const struct timespec pause = {0, 1000000};
        nanosleep(&pause, NULL);
        rd_kafka_poll(producer, 0);
        if (!transactional) continue;
        const int cancels = round % 4 == 3;
        const char *outcome = cancels ? "cancelled" : "committed";
        while (!error) {
            error = cancels ? rd_kafka_abort_transaction(producer, 30000) : rd_kafka_commit_transaction(producer, 30000);
            if (!error || !rd_kafka_error_is_retriable(error)) break;
            rd_kafka_error_destroy(error);
            error = NULL;
        }
        if (error) {  // a new producer cancels it, unless it was committed and the answer was lost
            outcome = "unknown";
            rd_kafka_error_destroy(error);
            rd_kafka_destroy(producer);
            producer = open_producer(argv[1], argv[3]);
        }
        printf("%s %ld %ld\n", outcome, first, value - 1);
    }
    rd_kafka_flush(producer, 60000);
    rd_kafka_destroy(producer);
    return 0;
}
