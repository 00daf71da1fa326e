// SPDX-License-Identifier: Apache-2.0
import com.fasterxml.jackson.databind.ObjectMapper;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.Json;
import io.debezium.transforms.ExtractNewRecordState;
import java.io.*;
import java.util.*;
import org.apache.kafka.connect.data.ConnectSchema;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.source.SourceRecord;
import org.bson.BsonDocument;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;

/** Answers the requests of debezium.py. Each is a line with a JSON array: a command and its argument. */
public class Debezium {
  static final ObjectMapper MAPPER = new ObjectMapper();
  static final JsonConverter CONVERTER = new JsonConverter();
  static final ExtractNewRecordState<SourceRecord> UNWRAP = new ExtractNewRecordState<>();

  public static void main(String[] arguments) throws Exception {
    Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    CONVERTER.configure(Map.of(), false);
    UNWRAP.configure(Map.of());
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      var request = MAPPER.readValue(line, String[].class);
      System.out.println(switch (request[0]) {
        case "capture" -> capture(MAPPER.readValue(request[1], Properties.class));
        case "legacy" -> BsonDocument.parse(request[1]).toJson(JsonWriterSettings.builder().outputMode(JsonMode.STRICT).build());
        default -> convert(request[1], request[0].equals("unwrap"));
      });
    }
    Runtime.getRuntime().halt(0);
  }

  static String convert(String json, boolean unwraps) {
    var data = CONVERTER.toConnectData("topic", json.getBytes());
    ConnectSchema.validateValue(data.schema(), data.value());
    var record = new SourceRecord(null, null, "topic", data.schema(), data.value());
    if (unwraps) record = UNWRAP.apply(record);
    return new String(CONVERTER.fromConnectData("topic", record.valueSchema(), record.value()));
  }

  static String capture(Properties properties) throws IOException {
    var output = new PrintStream(new FileOutputStream(properties.getProperty("output")), true);
    new Thread(DebeziumEngine.create(Json.class).using(properties)
        .notifying(event -> output.println(MAPPER.createArrayNode().add(event.key()).add(event.value())))
        .build()).start();
    return "null";
  }
}
