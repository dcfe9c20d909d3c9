// A stateful Kafka Streams application. It reads "ACCOUNT AMOUNT" from `sales`, repartitions by account, and writes each account's
// running "COUNT SUM" to `totals` and its count per window to `windows`.
//   java Totals FILE.properties
import java.io.FileReader;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.KGroupedStream;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Named;
import org.apache.kafka.streams.kstream.Repartitioned;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.processor.StateRestoreListener;
import org.apache.kafka.streams.state.KeyValueStore;

public class Totals {
    static String add(String account, String amount, String total) {
        String[] old = total.split(" ");
        return (Long.parseLong(old[0]) + 1) + " " + (Long.parseLong(old[1]) + Long.parseLong(amount));
    }

    public static void main(String[] arguments) throws Exception {
        Properties settings = new Properties();
        settings.load(new FileReader(arguments[0]));
        settings.put("default.key.serde", Serdes.StringSerde.class);
        settings.put("default.value.serde", Serdes.StringSerde.class);

        StreamsBuilder builder = new StreamsBuilder();
        KGroupedStream<String, String> sales = builder.<String, String>stream("sales")
            .map((key, sale) -> KeyValue.pair(sale.split(" ")[0], sale.split(" ")[1]))
            .repartition(Repartitioned.as("accounts"))
            .groupByKey();
        Materialized<String, String, KeyValueStore<Bytes, byte[]>> store = Materialized.as("totals");
        sales.aggregate(() -> "0 0", Totals::add, store.withLoggingEnabled(Map.of("min.cleanable.dirty.ratio", "0")))
            .toStream()
            .to("totals");
        sales.windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofSeconds(10), Duration.ofDays(1)))
            .count(Named.as("count"), Materialized.as("windows"))
            .toStream()
            .map((window, count) -> KeyValue.pair(window.key() + "@" + window.window().start(), count.toString()))
            .to("windows");

        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        streams.setGlobalStateRestoreListener(new StateRestoreListener() {
            public void onRestoreStart(TopicPartition partition, String name, long from, long to) {}

            public void onBatchRestored(TopicPartition partition, String name, long offset, long records) {}

            public void onRestoreEnd(TopicPartition partition, String name, long records) {
                if (records > 0) System.out.println("restored store " + name);
            }
        });
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }
}
