import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.Json;
import java.io.FileOutputStream;
import java.io.FileReader;
import java.io.PrintStream;
import java.util.Properties;

/** Runs Debezium with the properties in the first file, and writes each event as a line of the second. */
public class Follow {
  public static void main(String[] files) throws Exception {
    var properties = new Properties();
    properties.load(new FileReader(files[0]));
    var events = new PrintStream(new FileOutputStream(files[1], true), true);
    DebeziumEngine.create(Json.class)
        .using(properties)
        .using((ok, message, error) -> System.err.println(message))
        .notifying(event -> events.println(event.value()))
        .build()
        .run();
  }
}
