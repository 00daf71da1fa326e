// SPDX-License-Identifier: Apache-2.0
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.Json;
import java.io.*;
import java.util.*;

/** Writes change events to a file, and prints their rate after a warm-up. The arguments are properties: NAME=VALUE. */
public class DebeziumPeer {
  static long count, warmCount, warmNanos;

  public static void main(String[] arguments) throws Exception {
    var properties = new Properties();
    properties.load(new StringReader(String.join("\n", arguments)));
    long total = Long.parseLong(properties.getProperty("peer.events"));
    var output = new BufferedWriter(new FileWriter(properties.getProperty("peer.output")), 1 << 20);
    DebeziumEngine.create(Json.class).using(properties).notifying((events, committer) -> {
      try {
        for (var event : events) {
          output.append(event.value()).append('\n');
          committer.markProcessed(event);
        }
        output.flush();
      } catch (IOException error) {
        throw new UncheckedIOException(error);
      }
      committer.markBatchFinished();
      count += events.size();
      if (count >= total) {
        System.out.println((count - warmCount) * 1e9 / (System.nanoTime() - warmNanos));
        Runtime.getRuntime().halt(0);
      }
      if (warmCount < total / 5) {
        warmCount = count;
        warmNanos = System.nanoTime();
      }
    }).build().run();
    Runtime.getRuntime().halt(1);
  }
}
