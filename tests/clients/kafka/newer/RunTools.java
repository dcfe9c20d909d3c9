// Runs Kafka's command-line tools in one JVM, which saves a second or more for each. An input line is a main class and its
// arguments. The tool's output is followed by the line "exit status N".
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.InvocationTargetException;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.utils.Exit;

public class RunTools {
    public static void main(String[] unused) throws Exception {
        AtomicInteger status = new AtomicInteger();
        Exit.setExitProcedure((code, message) -> status.compareAndSet(0, code));
        System.setErr(System.out);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            String[] words = line.split("\t");
            try {
                Object arguments = Arrays.copyOfRange(words, 1, words.length);
                Class.forName(words[0]).getMethod("main", String[].class).invoke(null, arguments);
            } catch (InvocationTargetException e) {
                e.getCause().printStackTrace();
                status.set(1);
            }
            System.out.println("\nexit status " + status.getAndSet(0));
        }
    }
}
